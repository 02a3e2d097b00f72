package dev.coracle.node;

import dev.coracle.node.internal.base.SharedMemoryBudgets;
import dev.coracle.node.transport.ByteBudget;

/**
 * Memory limits that the nodes of many groups in one process share; see {@link NodeConfig.Builder#sharedLimits}. They
 * cover unfinished requests, received messages, log caches, and entries that are waiting to be written, replicated or
 * applied. One node may use at most a quarter of each limit. This class is thread-safe.
 */
public final class SharedLimits {
    /**
     * The heap size beyond which the shared limits stop growing. At this size, one node's share (a quarter of each
     * limit) equals the default limit of a standalone node.
     */
    private static final long MAX_HEAP_BYTES = 4L << 30;

    final SharedMemoryBudgets budgets;

    /**
     * Creates limits that suit the given heap size. The limits for unfinished requests and for committed entries are
     * always large enough for 16 proposals of the maximum size.
     *
     * @param heapBytes the size of the heap, or 0 if it is not known
     * @param maxPendingBytes the maximum total size of the unfinished requests of all nodes
     * @throws IllegalArgumentException if a value is negative
     */
    public SharedLimits(long heapBytes, long maxPendingBytes) {
        if (heapBytes < 0 || maxPendingBytes < 0) {
            throw new IllegalArgumentException(
                    "heapBytes: " + heapBytes + " and maxPendingBytes: " + maxPendingBytes + " must not be negative");
        }
        long heap = heapBytes == 0 ? MAX_HEAP_BYTES : Math.min(heapBytes, MAX_HEAP_BYTES);
        budgets = new SharedMemoryBudgets(
                new ByteBudget(maxPendingBytes),
                new ByteBudget(heap / 16),
                new ByteBudget(heap / 32),
                // The memory limit for uncommitted entries. It equals the limit for unfinished requests, which is
                // normally reached first. It matters when requests time out but their entries stay in the log.
                new ByteBudget(maxPendingBytes),
                new ByteBudget(heap / 32),
                new ByteBudget(heap / 16),
                new ByteBudget(heap / 32));
    }
}
