package dev.coracle.raft.quorum;

/** Provides the highest log index that each voter has acknowledged. */
@FunctionalInterface
public interface AckedIndexes {
    /** The highest index that {@code id} has acknowledged; 0 if none. */
    long ackedIndex(long id);

    /** Returns true if the voter has responded at all. This affects only descriptions. */
    default boolean isKnown(long id) {
        return true;
    }
}
