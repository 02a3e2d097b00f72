/**
 * The life cycle of a request to the leader: admission, deadlines, retries and completion. {@code LeaderTask} defines
 * an operation, {@code RetryingRequest} retries it, and a {@code LeaderRoute} delivers each try.
 *
 * <p>This package decides when to try again, whatever the operation is. Of the related packages, {@code rpc} makes a
 * single call without retries, {@code command} defines the application's commands and queries as tasks, {@code route}
 * locates and monitors a remote leader for each try, and {@code client} assembles all four into a client outside the
 * cluster.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code local} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.request;

import org.jspecify.annotations.NullMarked;
