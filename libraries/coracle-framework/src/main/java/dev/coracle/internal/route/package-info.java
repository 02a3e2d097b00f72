/**
 * Delivers each attempt of a request to a leader that may be in another process. This package locates the leader,
 * monitors its process, and decides whether a call without a response should keep waiting, be retried or fail. Clients,
 * hosts and members all use it.
 *
 * <p>The related packages do the rest: {@code rpc} makes a single call, {@code request} manages the deadline and the
 * backoff between attempts, {@code command} defines what is sent, and {@code client} adds the leader search for a
 * client outside the cluster.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code command} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.route;

import org.jspecify.annotations.NullMarked;
