/**
 * The application's operations as tasks for the leader: commands, queries, calls and client sessions.
 *
 * <p>This package defines what is sent and what the leader does with it, for members and clients alike. Of the related
 * packages, {@code request} retries a task until its deadline, {@code route} delivers each try to a remote leader,
 * {@code rpc} makes the single call, and {@code client} assembles them into a client outside the cluster.
 *
 * <p>May use the API's values and interfaces, and the internal packages up to {@code version} in the order of
 * ARCHITECTURE.md. Internal: not covered by the API's compatibility promise.
 */
@NullMarked
package dev.coracle.internal.command;

import org.jspecify.annotations.NullMarked;
