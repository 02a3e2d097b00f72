/**
 * Single remote procedure calls between processes: the RPC types, small shared messages, and the classification of
 * errors.
 *
 * <p>This is the lowest of five related packages: a call goes to a given address, and is not redirected to the leader.
 * {@code request} adds deadlines and retries for operations on the leader, {@code command} defines the application's
 * operations, {@code route} locates and monitors a remote leader, and {@code client} assembles a client outside the
 * cluster.
 */
@NullMarked
package dev.coracle.internal.rpc;

import org.jspecify.annotations.NullMarked;
