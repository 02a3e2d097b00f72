package dev.coracle.internal.effects.state;

/** Remembers across restarts for which entries a member's effects matched the log. It may lose recent updates. Applier thread only. */
public interface MatchedDigestStore {
    /** A store that keeps nothing. */
    MatchedDigestStore NONE = new MatchedDigestStore() {};

    /**
     * The entries after {@code after}, up to and including {@code last}.
     *
     * @param after the last entry of the latest digest whose mismatch the member accepted; 0 if there is none
     */
    record Range(long after, long last) {
        public static final Range EMPTY = new Range(0, 0);

        public boolean covers(EffectEntry.Digest entry) {
            return after <= entry.after() && entry.last() <= last;
        }
    }

    default Range read() {
        return Range.EMPTY;
    }

    default void write(Range agreed) {}

    /** Returns what an operator must delete to clear this store. */
    default String location() {
        return "its data";
    }
}
