package dev.coracle.raft.quorum;

/** Maps each voter to its commit group, such as a data center. */
@FunctionalInterface
public interface Groups {
    /** Returns the commit group of the given voter, or 0 if it has none. */
    long group(long id);
}
