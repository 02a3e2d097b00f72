package dev.coracle.raft.quorum;

import java.util.Locale;

/**
 * Computes commit indexes and vote results for the majority of one set of voters.
 *
 * <p>An empty set of voters wins every vote and commits every index. This lets a non-joint configuration be treated as
 * a joint configuration with no outgoing voters.
 */
public final class Majority {
    /** The commit index of an empty set of voters, which is defined to commit every entry. It is printed as "∞". */
    public static final long EVERYTHING = Long.MAX_VALUE;

    private Majority() {}

    /**
     * Returns the highest index that a majority of {@code voters} has acknowledged (§5.3), or {@link #EVERYTHING} if
     * there are no voters. Before committing, the caller must check that the entry at that index is from the current
     * term (§5.4.2).
     */
    public static long committedIndex(IdSet voters, AckedIndexes acked) {
        int size = voters.size();
        if (size == 0) {
            return EVERYTHING;
        }
        // Try each voter's acknowledged index as the commit index. This takes quadratic time, but clusters are small,
        // and it avoids allocating an array to sort.
        long committed = 0;
        for (int i = 0; i < size; i++) {
            long candidate = acked.ackedIndex(voters.at(i));
            if (candidate > committed && countOfAcked(voters, acked, candidate) >= quorum(size)) {
                committed = candidate;
            }
        }
        return committed;
    }

    /**
     * Returns the highest index that is stored on a majority of the voters and in at least two commit groups, such as
     * data centers. Such an entry survives the loss of any one group.
     *
     * <p>If all voters are in the same group, a majority is enough. If some voters have no group and all others are in
     * the same group, the index must be stored on all voters.
     */
    public static long committedIndex(IdSet voters, AckedIndexes acked, Groups groups) {
        long committed = committedIndex(voters, acked);
        long firstGroup = 0;
        long firstIndex = -1;
        long secondIndex = -1;
        long lowest = EVERYTHING;
        boolean allGrouped = true;
        for (int i = 0; i < voters.size(); i++) {
            long index = acked.ackedIndex(voters.at(i));
            long group = groups.group(voters.at(i));
            lowest = Math.min(lowest, index);
            if (group == 0) {
                allGrouped = false;
            } else if (group == firstGroup) {
                firstIndex = Math.max(firstIndex, index);
            } else if (index > firstIndex) {
                // This voter's commit group (such as a data center) is further ahead than any group seen so far. The
                // previously leading group moves to second place.
                secondIndex = firstIndex;
                firstGroup = group;
                firstIndex = index;
            } else {
                secondIndex = Math.max(secondIndex, index);
            }
        }
        if (secondIndex >= 0) {
            return Math.min(committed, secondIndex);
        }
        return allGrouped ? committed : lowest;
    }

    /**
     * Returns true if the voters belong to at least two commit groups, such as data centers, or if there are no voters.
     */
    public static boolean spansGroups(IdSet voters, Groups groups) {
        long found = 0;
        for (int i = 0; i < voters.size(); i++) {
            long group = groups.group(voters.at(i));
            if (group != 0 && found != 0 && group != found) {
                return true;
            }
            found = group == 0 ? found : group;
        }
        return voters.isEmpty();
    }

    private static int countOfAcked(IdSet voters, AckedIndexes acked, long index) {
        int count = 0;
        for (int i = 0; i < voters.size(); i++) {
            if (acked.ackedIndex(voters.at(i)) >= index) {
                count++;
            }
        }
        return count;
    }

    /**
     * Returns the current result of a vote among the given voters (§5.2), ignoring other nodes. If there are no voters,
     * the vote counts as won.
     */
    public static VoteResult voteResult(IdSet voters, Votes votes) {
        int size = voters.size();
        if (size == 0) {
            return VoteResult.WON;
        }
        int yes = 0;
        int missing = 0;
        for (int i = 0; i < size; i++) {
            int vote = votes.vote(voters.at(i));
            if (vote > 0) {
                yes++;
            } else if (vote == 0) {
                missing++;
            }
        }
        if (yes >= quorum(size)) {
            return VoteResult.WON;
        }
        return yes + missing >= quorum(size) ? VoteResult.PENDING : VoteResult.LOST;
    }

    private static int quorum(int size) {
        return size / 2 + 1;
    }

    /** Formats a commit index, using "∞" for {@link #EVERYTHING}. */
    public static String indexText(long committedIndex) {
        return committedIndex == EVERYTHING ? "∞" : Long.toString(committedIndex);
    }

    /**
     * Formats a bar chart of the voters' acknowledged indexes, for debugging and conformance scripts. A bar's length is
     * the number of voters with a lower index.
     */
    public static String describe(IdSet voters, AckedIndexes acked) {
        int size = voters.size();
        if (size == 0) {
            return "<empty majority quorum>";
        }
        int[] bars = bars(voters, acked);
        StringBuilder text = new StringBuilder();
        text.append(" ".repeat(size)).append("    idx\n");
        for (int i = 0; i < size; i++) {
            long id = voters.at(i);
            if (acked.isKnown(id)) {
                text.append("x".repeat(bars[i])).append('>').append(" ".repeat(size - bars[i]));
            } else {
                text.append('?').append(" ".repeat(size));
            }
            text.append(String.format(Locale.ROOT, " %5d    (id=%x)\n", ackedOrZero(acked, id), id));
        }
        return text.toString();
    }

    /**
     * Returns the length of each voter's bar in the chart that {@code describe} prints. It is the number of voters that
     * have acknowledged a lower index.
     */
    private static int[] bars(IdSet voters, AckedIndexes acked) {
        int size = voters.size();
        int[] bars = new int[size];
        for (int i = 0; i < size; i++) {
            for (int j = 0; j < size; j++) {
                if (ackedOrZero(acked, voters.at(j)) < ackedOrZero(acked, voters.at(i))) {
                    bars[i]++;
                }
            }
        }
        return bars;
    }

    private static long ackedOrZero(AckedIndexes acked, long id) {
        return acked.isKnown(id) ? acked.ackedIndex(id) : 0;
    }
}
