package dev.coracle.node.internal.base;

import dev.coracle.node.transport.ByteBudget;

/**
 * The memory that the nodes of one host share. An entry is counted by each stage that holds it, so the budgets overlap.
 *
 * @param requests unfinished requests
 * @param incoming messages that wait for an event loop, and received entries that wait for the disk
 * @param proposed the leaders' own entries that wait for the disk
 * @param uncommitted the leaders' own entries that wait for a majority
 * @param cache the newest entries of the logs
 * @param applying committed entries that are read or queued for the state machines
 * @param catchUp entries that are read from disk for followers, until these acknowledge them
 */
public record Budgets(
        ByteBudget requests,
        ByteBudget incoming,
        ByteBudget proposed,
        ByteBudget uncommitted,
        ByteBudget cache,
        ByteBudget applying,
        ByteBudget catchUp) {}
