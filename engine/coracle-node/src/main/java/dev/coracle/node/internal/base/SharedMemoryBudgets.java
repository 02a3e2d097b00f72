package dev.coracle.node.internal.base;

import dev.coracle.node.transport.ByteBudget;

/**
 * The memory budgets that all Raft nodes in one process share, one for each processing stage. An entry that is in
 * several stages at once counts against each of their budgets.
 *
 * @param requests the budget for unfinished requests
 * @param incoming the budget for queued incoming messages, and for received entries that are not yet written to disk
 * @param proposed the budget for leaders' proposed entries that are not yet written to disk
 * @param uncommitted the budget for leaders' proposed entries that are not yet committed
 * @param cache the budget for the in-memory caches of recent log entries
 * @param applying the budget for committed entries that are waiting to be applied
 * @param catchUp the budget for entries that were read from disk for lagging followers and are not yet acknowledged
 */
public record SharedMemoryBudgets(
        ByteBudget requests,
        ByteBudget incoming,
        ByteBudget proposed,
        ByteBudget uncommitted,
        ByteBudget cache,
        ByteBudget applying,
        ByteBudget catchUp) {}
