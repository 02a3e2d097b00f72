package dev.coracle.store.internal.member;

import dev.coracle.Heap;
import dev.coracle.store.internal.model.StoreState;

/**
 * Calculates how much of one member's heap the store's state may use. The state consists of the keys, the leases and
 * the history.
 *
 * <p>A quarter of the heap, plus a fixed reserve, is set aside for recent log entries, requests and replies in flight,
 * the etcd API and the garbage collector. The state may use half of what remains. The other half is needed because a
 * member holds two copies of the state while it restores a snapshot. It also covers memory use that the store cannot
 * refuse: the events of a large deletion, and old states that snapshots and watches still reference.
 *
 * <p>In a single-member cluster, the member never receives a snapshot, so the state may use more. The memory use that
 * cannot be refused is then counted explicitly.
 *
 * @param sessionBytes the size of the client sessions, which are part of each snapshot
 * @param hosted whether the member is a replica on a multi-group host. The calculation then starts from half of the
 *     heap, and leaves the other half to the other groups and the shared log.
 */
record HeapBudget(long member, Heap heap, long sessionBytes, boolean alone, boolean hosted) {
    /**
     * The number of heap bytes that are reserved for uses other than the store's state, in a cluster with several
     * members. A quarter of the heap is reserved in addition to this amount.
     */
    private static final long RESERVE_BYTES = 48 << 20;

    /**
     * The minimum number of heap bytes that are reserved for uses other than the store's state, in a single-member
     * cluster.
     */
    private static final long ALONE_RESERVE_BYTES = 60 << 20;

    /** In a single-member cluster, the store's state may use at most half of the heap plus this number of bytes. */
    private static final long ALONE_EXTRA_BYTES = 36 << 20;

    /** The heap usage of one key deletion event, in bytes. The event stays in memory until the history is compacted. */
    private static final long DELETION_BYTES = 136;

    /**
     * The estimated heap usage up to which a write counts as small. Acquiring a lock is such a write. Some extra heap
     * is reserved for small writes, so that large writes cannot crowd them out.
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
     * Returns the limit for {@link #usedBytes}. At this limit, writes that would grow the store are refused.
     *
     * <p>The memory of client sessions reduces the limit, but never below a positive minimum. Without that minimum,
     * sessions left by crashed processes could block all writes, even after all keys were deleted.
     */
    long limitBytes() {
        return Math.max(leastHistoryBytes(), stateBytes() - leastHistoryBytes());
    }

    long freeBytes(StoreState state) {
        return limitBytes() - usedBytes(state);
    }

    /**
     * Returns how many heap bytes remain for the revision history and for writes in flight, after subtracting the keys
     * and leases.
     */
    long historyBytes(StoreState state) {
        return Math.max(stateBytes() - usedBytes(state), leastHistoryBytes());
    }

    /**
     * Returns how many heap bytes the revision history and the writes in flight may use before a new write has to wait.
     *
     * @param cost the new write's heap usage, as estimated by {@link WriteHeapCostEstimator}
     */
    long roomBeside(long cost, StoreState state) {
        return historyBytes(state) + (cost <= SMALL_BYTES ? leastHistoryBytes() : 0);
    }

    /**
     * Returns how many bytes the keys of locks may use beyond the store's heap limit, so that locks can still be
     * acquired in a full store. These bytes come from the part of the heap that is normally kept free.
     */
    long lockRoomBytes() {
        return ownBytes() / 128;
    }

    /**
     * Returns the number of heap bytes that are always granted to the revision history. Watches need some history even
     * if the keys alone exceed the heap budget.
     */
    long leastHistoryBytes() {
        return ownBytes() / 32;
    }

    private long ownBytes() {
        return hosted ? heap.maxBytes() / 2 : heap.maxBytes();
    }

    private long stateBytes() {
        long quarter = ownBytes() / 4;
        long inCluster = (3 * quarter - Math.min(quarter, RESERVE_BYTES)) / 2 - sessionBytes;
        // Subtract the size of the client sessions twice, because a snapshot that is being written holds a second copy
        // of them.
        long single = Math.min(ownBytes() - ALONE_RESERVE_BYTES, 2 * quarter + ALONE_EXTRA_BYTES) - 2 * sessionBytes;
        return alone ? Math.max(inCluster, single) : inCluster;
    }

    /** Describes the heap and its limit, as a clause for use in messages. */
    String describe() {
        // On a multi-group host, the message names the host instead of the replica. The host's ID is the lower 32 bits
        // of the replica's member ID.
        String owner =
                hosted ? "host " + Integer.toUnsignedString((int) member) : "member " + Long.toUnsignedString(member);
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
