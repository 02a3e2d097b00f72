/**
 * Delivers each attempt of a request to a leader that may be in another process. This package locates the leader,
 * monitors its process, and decides whether a call without a response should keep waiting, be retried or fail. Clients,
 * hosts and members all use it.
 *
 * <p>These classes share the work:
 *
 * <ul>
 *   <li>A {@code LeaderLocator} finds a group's leader by searching a cluster, asking the hosts, reading its own host's
 *       catalogue or asking its own node. {@code StaleReadLocator} chooses the member for a client's stale queries.
 *   <li>{@code RemoteRequestRouter} and {@code InFlightCall} send each attempt, with the request's whole remaining time
 *       as the timeout.
 *   <li>{@code MonitoredPeer} monitors one process for all its groups. It tracks pending attempts, sends pings, and
 *       detects an unresponsive process.
 *   <li>{@code UnansweredCallPolicy} decides what happens to an attempt without a response. Its test has the rules as a
 *       table.
 * </ul>
 */
@NullMarked
package dev.coracle.internal.requests.route;

import org.jspecify.annotations.NullMarked;
