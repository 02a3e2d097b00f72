package dev.coracle.raft.quorum;

/**
 * Decisions of a joint configuration (thesis §4.3): a majority of the incoming voters and a majority of the outgoing
 * ones, each for itself. Without outgoing voters these are the incoming voters' decisions.
 */
public final class Joint {
    private Joint() {}

    /**
     * The highest index that a majority of both halves has acknowledged; {@link Majority#EVERYTHING} without voters.
     */
    public static long committedIndex(IdSet incoming, IdSet outgoing, AckedIndexes acked) {
        return Math.min(Majority.committedIndex(incoming, acked), Majority.committedIndex(outgoing, acked));
    }

    /**
     * Returns the highest index that both halves have committed by
     * {@link Majority#committedIndex(IdSet, AckedIndexes, Groups)}.
     */
    public static long committedIndex(IdSet incoming, IdSet outgoing, AckedIndexes acked, Groups groups) {
        return Math.min(
                Majority.committedIndex(incoming, acked, groups), Majority.committedIndex(outgoing, acked, groups));
    }

    /** Checks whether each half has voters in at least two commit groups. An empty half passes. */
    public static boolean spansGroups(IdSet incoming, IdSet outgoing, Groups groups) {
        return Majority.spansGroups(incoming, groups) && Majority.spansGroups(outgoing, groups);
    }

    /** Returns the result of a joint vote: won if both halves have a majority, and lost if either cannot get one. */
    public static VoteResult voteResult(IdSet incoming, IdSet outgoing, Votes votes) {
        VoteResult one = Majority.voteResult(incoming, votes);
        VoteResult other = Majority.voteResult(outgoing, votes);
        if (one == other) {
            return one;
        }
        return one == VoteResult.LOST || other == VoteResult.LOST ? VoteResult.LOST : VoteResult.PENDING;
    }

    /** Formats a chart of the acknowledged indexes of all voters in both halves. */
    public static String describe(IdSet incoming, IdSet outgoing, AckedIndexes acked) {
        return Majority.describe(incoming.union(outgoing), acked);
    }
}
