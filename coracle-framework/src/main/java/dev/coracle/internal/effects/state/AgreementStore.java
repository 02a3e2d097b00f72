package dev.coracle.internal.effects.state;

/** Keeps across restarts for which entries a member's effects have agreed with the log. It may forget that. Applier thread only. */
public interface AgreementStore {
    /** Keeps nothing. */
    AgreementStore NONE = new AgreementStore() {};

    /**
     * The entries after {@code after}, up to {@code last}.
     *
     * @param after the last entry of the latest digest that has differed; 0 if none has
     * @param version the highest version of the application in which this member has agreed with a leader of that version
     * @param spoiled the last entry of the digest at which a changed application has stopped after its snapshot had begun; otherwise 0
     */
    record Range(long after, long last, int version, long spoiled) {
        public static final Range EMPTY = new Range(0, 0, 0, 0);

        public boolean covers(EffectEntry.Digest entry) {
            return after <= entry.after() && entry.last() <= last;
        }
    }

    default Range read() {
        return Range.EMPTY;
    }

    default void write(Range agreed) {}

    /** What an operator deletes to make the member forget. */
    default String location() {
        return "its data";
    }
}
