package dev.coracle.internal.effects.state;

/** Remembers across restarts for which entries a member's effects matched the log. It may lose recent updates. Applier thread only. */
public interface VerifiedDigestIndexStore {
    /** A store that keeps nothing. */
    VerifiedDigestIndexStore NONE = new VerifiedDigestIndexStore() {};

    /**
     * The range of log entries for which a member's effects matched the digests in the log. It starts after
     * {@code after}, and includes {@code last}.
     *
     * @param after the last entry covered by the latest digest that differed and that the member accepted anyway; 0 if
     *     there is none
     */
    record Range(long after, long last) {
        public static final Range EMPTY = new Range(0, 0);

        public boolean covers(EffectLogEntry.Digest entry) {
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
