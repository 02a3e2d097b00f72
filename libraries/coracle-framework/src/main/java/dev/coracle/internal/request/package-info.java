/**
 * The life cycle of a request to the leader: admission, deadlines, retries and completion. {@code LeaderTask} defines
 * an operation, {@code RetryingRequest} retries it, and a {@code LeaderRequestRouter} delivers each attempt.
 *
 * <p>This package decides when to retry, whatever the operation is. The related packages do the rest: {@code rpc} makes
 * a single call without retries, {@code command} defines the application's commands and queries as tasks, {@code route}
 * locates and monitors a remote leader, and {@code client} assembles these parts into a client outside the cluster.
 */
@NullMarked
package dev.coracle.internal.request;

import org.jspecify.annotations.NullMarked;
