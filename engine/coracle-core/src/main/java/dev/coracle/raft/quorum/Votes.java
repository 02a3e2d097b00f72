package dev.coracle.raft.quorum;

/** Provides each voter's response in an election. */
@FunctionalInterface
public interface Votes {
    /**
     * Returns 1 if the given voter has granted its vote, -1 if it has rejected the request, and 0 if it has not
     * responded.
     */
    int vote(long id);
}
