package dev.coracle.store.internal.member;

import dev.coracle.Heap;
import dev.coracle.store.internal.model.StoreState;

/**
 * Calculates how much of one member's heap the store's keys, leases and history may use.
 *
 * <p>A quarter of the heap plus a fixed reserve is left for the log's tail, requests and replies in flight, the etcd
 * API and the garbage collector. The state gets half of the rest, because a member holds two copies while it restores a
 * snapshot. The other half also covers memory use that cannot be refused: the events of a large deletion, and old
 * states that snapshots and watches still use. The only member of a cluster never receives a snapshot, so its state
 * gets more, and those uses are counted explicitly.
 *
 * @param sessionBytes the size of the client sessions, which are part of each snapshot
 * @param hosted whether the member is a replica on a host. It then budgets only half of the heap, and leaves the rest
 *     to the other groups and the shared log.
 */
record HeapBudget(long member, Heap heap, long sessionBytes, boolean alone, boolean hosted) {
    /**
     * The fixed amount of heap that the state may not use in a cluster with several members. A further quarter of the
     * heap is also kept free.
     */
    private static final long RESERVE_BYTES = 48 << 20;

    /** The minimum amount of heap that the state may not use in a single-member cluster. */
    private static final long ALONE_RESERVE_BYTES = 60 << 20;

    /** The maximum number of bytes by which the state may exceed half of the heap in a single-member cluster. */
    private static final long ALONE_EXTRA_BYTES = 36 << 20;

    /** The heap that a key's deletion occupies until the history is compacted. */
    private static final long DELETION_BYTES = 136;

    /**
     * The maximum cost of a small write, such as a lock's. Small writes have extra space that larger ones cannot use.
     */
    static final long SMALL_BYTES = 16 << 10;

    HeapBudget(long member, Heap heap, long sessionBytes, boolean alone) {
        this(member, heap, sessionBytes, alone, false);
    }

    /** Returns the heap usage of the current keys and leases. */
    long usedBytes(StoreState state) {
        return state.live().on(heap) + (alone ? DELETION_BYTES * state.keys().size() : 0);
    }

    /**
     * Returns the value of {@link #usedBytes} at which writes that grow the store are refused. The limit has a positive
     * minimum, because client sessions reduce it, and deleting keys does not free the sessions of crashed processes.
     */
    long limitBytes() {
        return Math.max(leastHistoryBytes(), stateBytes() - leastHistoryBytes());
    }

    long freeBytes(StoreState state) {
        return limitBytes() - usedBytes(state);
    }

    /** Returns the space that is left for the history and for writes in flight. */
    long historyBytes(StoreState state) {
        return Math.max(stateBytes() - usedBytes(state), leastHistoryBytes());
    }

    /**
     * Returns how much space the history and other writes may take before a write with this {@link WriteHeapCostEstimator} is held
     * back.
     */
    long roomBeside(long cost, StoreState state) {
        return historyBytes(state) + (cost <= SMALL_BYTES ? leastHistoryBytes() : 0);
    }

    /**
     * Returns the number of bytes that lock keys may still add after the store has reached its heap limit. This space
     * is taken from the part of the heap that is normally kept free.
     */
    long lockRoomBytes() {
        return ownBytes() / 128;
    }

    /** Returns the minimum space for the history, which watches need even if the store is too large for the heap. */
    long leastHistoryBytes() {
        return ownBytes() / 32;
    }

    private long ownBytes() {
        return hosted ? heap.maxBytes() / 2 : heap.maxBytes();
    }

    private long stateBytes() {
        long quarter = ownBytes() / 4;
        long inCluster = (3 * quarter - Math.min(quarter, RESERVE_BYTES)) / 2 - sessionBytes;
        // Count the sessions twice, because a snapshot in progress holds a second copy.
        long single = Math.min(ownBytes() - ALONE_RESERVE_BYTES, 2 * quarter + ALONE_EXTRA_BYTES) - 2 * sessionBytes;
        return alone ? Math.max(inCluster, single) : inCluster;
    }

    /** Describes the heap and its limit, as a clause for use in messages. */
    String describe() {
        // The lower 32 bits of a replica's ID are its host's ID.
        String owner =
                hosted ? "host " + Integer.toUnsignedString((int) member) : "node " + Long.toUnsignedString(member);
        return "the heap of " + owner + " has " + sizeOf(heap.maxBytes())
                + ", of which "
                + (hosted ? "half is left to its other groups, and " : "")
                + (sessionBytes == 0 ? "" : "results kept for clients take " + sizeOf(sessionBytes) + ", and ")
                + "keys, values and leases may take " + sizeOf(limitBytes());
    }

    static String sizeOf(long bytes) {
        return bytes < 10 << 20 ? bytes + " bytes" : (bytes >> 20) + " MiB";
    }
}
