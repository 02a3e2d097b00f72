/**
 * The third layer: getting an operation to the leader, and its result back to the caller. Members, hosts and clients
 * share these packages:
 *
 * <ul>
 *   <li>{@code rpc} makes a single call to a given address, without retries.
 *   <li>{@code local} is the running member's own node, stores and view of the cluster.
 *   <li>{@code retry} admits a request, and retries it until its deadline, whatever the operation is.
 *   <li>{@code version}, {@code command} and {@code effects} define the operations, and what the leader does for each.
 *   <li>{@code route} locates and monitors a remote leader, and delivers each attempt to it.
 *   <li>{@code read} reads the member's own state machine.
 * </ul>
 */
@NullMarked
package dev.coracle.internal.requests;

import org.jspecify.annotations.NullMarked;
