package dev.coracle.raft.quorum;

/** Maps each voter to its commit group, such as a data center. */
@FunctionalInterface
public interface Groups {
    /**
     * Returns the ID of the commit group, such as a data center, to which a voter belongs. Returns 0 if the voter
     * belongs to none.
     */
    long group(long id);
}
