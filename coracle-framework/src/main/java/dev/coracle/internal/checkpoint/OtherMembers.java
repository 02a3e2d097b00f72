package dev.coracle.internal.checkpoint;

import java.util.OptionalLong;

/** What a member with a machine on disk needs to know of the others. Thread-safe; no method blocks. */
public interface OtherMembers {
    /** Tells whether it is known of a majority of the voters where they keep their state. */
    boolean isMajorityKnown();

    /** Tells whether that is not known yet, but worth waiting for. Ends after a few election timeouts. One thread asks. */
    boolean awaitsMajority();

    /** A member that is known to keep its state on the heap. */
    OptionalLong anyOnHeap();

    /** Asks the others, and runs an action if a healthy majority of the voters works without this member. */
    void ifMajorityWithoutThis(Runnable action);
}
