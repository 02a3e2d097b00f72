package dev.coracle.raft.quorum;

/**
 * Computes commit indexes and vote results under joint consensus (thesis §4.3). A decision requires a majority of the
 * incoming voters and a majority of the outgoing voters. If there are no outgoing voters, a majority of the incoming
 * voters is enough.
 */
public final class Joint {
    private Joint() {}

    /**
     * Returns the highest index that both a majority of the incoming voters and a majority of the outgoing voters have
     * acknowledged. Returns {@link Majority#EVERYTHING} if there are no voters.
     */
    public static long committedIndex(IdSet incoming, IdSet outgoing, AckedIndexes acked) {
        return Math.min(Majority.committedIndex(incoming, acked), Majority.committedIndex(outgoing, acked));
    }

    /**
     * Returns the commit index of a joint configuration whose voters are assigned to commit groups, such as data
     * centers. Among both the incoming and the outgoing voters, an entry must be stored on a majority and in two
     * groups. For the exceptions, see {@link Majority#committedIndex(IdSet, AckedIndexes, Groups)}.
     */
    public static long committedIndex(IdSet incoming, IdSet outgoing, AckedIndexes acked, Groups groups) {
        return Math.min(
                Majority.committedIndex(incoming, acked, groups), Majority.committedIndex(outgoing, acked, groups));
    }

    /**
     * Checks whether the incoming voters and the outgoing voters each span at least two commit groups, such as data
     * centers. An empty set of voters satisfies the check.
     */
    public static boolean spansGroups(IdSet incoming, IdSet outgoing, Groups groups) {
        return Majority.spansGroups(incoming, groups) && Majority.spansGroups(outgoing, groups);
    }

    /**
     * Returns the result of an election under joint consensus. It is won if majorities of both the incoming and the
     * outgoing voters have granted their votes, and lost if either majority is no longer possible.
     */
    public static VoteResult voteResult(IdSet incoming, IdSet outgoing, Votes votes) {
        VoteResult one = Majority.voteResult(incoming, votes);
        VoteResult other = Majority.voteResult(outgoing, votes);
        if (one == other) {
            return one;
        }
        return one == VoteResult.LOST || other == VoteResult.LOST ? VoteResult.LOST : VoteResult.PENDING;
    }

    /** Formats a bar chart of the log indexes that the incoming and outgoing voters have acknowledged. */
    public static String describe(IdSet incoming, IdSet outgoing, AckedIndexes acked) {
        return Majority.describe(incoming.union(outgoing), acked);
    }
}
