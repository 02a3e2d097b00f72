/**
 * The application's operations as tasks for the leader: commands, queries, calls and client sessions.
 *
 * <p>This package defines what is sent and what the leader does with it, for members and clients alike. The related
 * packages do the rest: {@code request} retries a task until its deadline, {@code route} sends each attempt to a remote
 * leader, {@code rpc} makes a single call, and {@code client} assembles these parts into a client outside the cluster.
 */
@NullMarked
package dev.coracle.internal.command;

import org.jspecify.annotations.NullMarked;
