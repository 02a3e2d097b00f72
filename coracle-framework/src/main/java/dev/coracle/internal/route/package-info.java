/**
 * Delivers each try of a request to a leader that may be in another process: locates the leader, monitors its process,
 * and decides whether a call without a response should keep waiting, be retried or fail.
 *
 * <p>This package decides where a try goes and when to abandon it. Of the related packages, {@code rpc} makes the
 * single call, {@code request} owns the deadline and the backoff between tries, {@code command} defines what is sent,
 * and {@code client} adds the leader search for a client outside the cluster. Hosts and a member's queries use this
 * package too.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code command} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.route;

import org.jspecify.annotations.NullMarked;
