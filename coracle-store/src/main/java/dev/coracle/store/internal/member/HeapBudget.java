package dev.coracle.store.internal.member;

import dev.coracle.Heap;
import dev.coracle.store.internal.model.State;

/**
 * How one member's heap is divided.
 *
 * <p>A quarter and some MiB are left to the log's tail, requests and replies under way, the etcd port and the collector. A
 * member of a cluster holds the state twice while it restores a snapshot, so the state gets half of the rest. The other half
 * also serves what cannot be refused: the events of a large deletion, and earlier states that snapshots and watches still use.
 * A member that is alone receives no snapshot. It gets more, and these things are counted.
 *
 * @param sessionBytes what the client sessions take, which are part of each snapshot
 * @param hosted whether the member is a host's replica. It then divides only half of the heap, and leaves the rest to the other
 *     groups and the shared log.
 */
record HeapBudget(long member, Heap heap, long sessionBytes, boolean alone, boolean hosted) {
    /** What a member of a cluster leaves beside a quarter of its heap. */
    private static final long RESERVE_BYTES = 48 << 20;

    /** What a member that is alone leaves at least. */
    private static final long ALONE_RESERVE_BYTES = 60 << 20;

    /** What it takes at most, beside half of its heap. */
    private static final long ALONE_EXTRA_BYTES = 36 << 20;

    /** What deleting a key takes, until the history is compacted. */
    private static final long DELETION_BYTES = 136;

    /** Writes up to this cost, such as those of locks, have room that larger ones cannot take. */
    static final long SMALL_BYTES = 16 << 10;

    HeapBudget(long member, Heap heap, long sessionBytes, boolean alone) {
        this(member, heap, sessionBytes, alone, false);
    }

    /** What the newest keys and the leases take. */
    long usedBytes(State state) {
        return state.live().on(heap) + (alone ? DELETION_BYTES * state.keys().size() : 0);
    }

    /**
     * From how many {@link #usedBytes} on growth is refused. Sessions never take all of it: those of processes that have died
     * stay, and no deletion frees them.
     */
    long limitBytes() {
        return Math.max(leastHistoryBytes(), stateBytes() - leastHistoryBytes());
    }

    long freeBytes(State state) {
        return limitBytes() - usedBytes(state);
    }

    /** What is left for the history and for the writes under way. */
    long historyBytes(State state) {
        return Math.max(stateBytes() - usedBytes(state), leastHistoryBytes());
    }

    /** How much of that others may have taken before a write of this {@link WriteCost} must wait. */
    long roomBeside(long cost, State state) {
        return historyBytes(state) + (cost <= SMALL_BYTES ? leastHistoryBytes() : 0);
    }

    /** What locks may add above the limit. It comes out of the reserve. */
    long lockRoomBytes() {
        return ownBytes() / 128;
    }

    /** Watches need some history, even if the store is too large for the heap. */
    long leastHistoryBytes() {
        return ownBytes() / 32;
    }

    private long ownBytes() {
        return hosted ? heap.maxBytes() / 2 : heap.maxBytes();
    }

    private long stateBytes() {
        long quarter = ownBytes() / 4;
        long inCluster = (3 * quarter - Math.min(quarter, RESERVE_BYTES)) / 2 - sessionBytes;
        // A snapshot that is being written has the sessions a second time.
        long single = Math.min(ownBytes() - ALONE_RESERVE_BYTES, 2 * quarter + ALONE_EXTRA_BYTES) - 2 * sessionBytes;
        return alone ? Math.max(inCluster, single) : inCluster;
    }

    /** The heap and its limit, for the middle of a sentence. */
    String describe() {
        // The lower half of a replica's id is its host's.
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
