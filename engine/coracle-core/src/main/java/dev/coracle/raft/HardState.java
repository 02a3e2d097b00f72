package dev.coracle.raft;

/**
 * A server's persistent state (Figure 2), plus its commit index, which speeds up a restart.
 *
 * @param term the latest term that the server has seen
 * @param vote the candidate that the server voted for in that term, or {@link RawNode#NONE}
 * @param commit the highest index known to be committed
 */
public record HardState(long term, long vote, long commit) {
    /** The hard state of a server that has never run. It also stands for "unchanged" in a {@link Ready}. */
    public static final HardState EMPTY = new HardState(0, 0, 0);

    /** Returns true if the term, vote and commit index are all 0, so that there is nothing to store. */
    public boolean isEmpty() {
        return term == 0 && vote == 0 && commit == 0;
    }
}
