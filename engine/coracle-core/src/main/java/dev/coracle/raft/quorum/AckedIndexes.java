package dev.coracle.raft.quorum;

/** Provides the highest log index that each voter has acknowledged. */
@FunctionalInterface
public interface AckedIndexes {
    /** Returns the highest log index that the given voter has acknowledged, or 0 if it has acknowledged none. */
    long ackedIndex(long id);

    /** Returns true if an acknowledged index is known for the voter. This is used only for diagnostic output. */
    default boolean isKnown(long id) {
        return true;
    }
}
