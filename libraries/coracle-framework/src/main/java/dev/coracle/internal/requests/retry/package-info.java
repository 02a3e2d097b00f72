/**
 * The life cycle of a request to the leader: admission, deadlines, retries and completion. {@code LeaderTask} defines
 * an operation, {@code RetryingRequest} retries it, and a {@code LeaderRequestRouter} delivers each attempt.
 */
@NullMarked
package dev.coracle.internal.requests.retry;

import org.jspecify.annotations.NullMarked;
