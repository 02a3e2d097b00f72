package dev.coracle.internal.state.checkpoint;

import java.util.OptionalLong;

/**
 * Tells a member with a disk-based state machine whether the other members keep their state on disk or on the heap, and
 * whether they are healthy. Implementations are thread-safe and never block.
 */
public interface PeerDiskStateMachineLookup {
    /** Returns whether a majority of the voters has reported whether their state is on disk or on the heap. */
    boolean isMajorityKnown();

    /**
     * Returns whether this member should keep waiting for a majority of the voters to report whether their state is on
     * disk or on the heap. The wait ends after a few election timeouts. Only one thread may call this method.
     */
    boolean awaitsMajority();

    /** Returns the ID of any member that is known to keep its state on the heap. */
    OptionalLong anyOnHeap();

    /**
     * Queries the other members, and runs {@code action} if a majority of the voters is healthy without counting this
     * member.
     */
    void ifMajorityWithoutThis(Runnable action);
}
