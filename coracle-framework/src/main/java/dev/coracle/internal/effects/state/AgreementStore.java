package dev.coracle.internal.effects.state;

/** Keeps across restarts for which entries a member's effects have agreed with the log. It may forget that. Applier thread only. */
public interface AgreementStore {
    /** Keeps nothing. */
    AgreementStore NONE = new AgreementStore() {};

    /** The entries after {@code after}, up to {@code last}. */
    record Range(long after, long last) {
        public static final Range EMPTY = new Range(0, 0);
    }

    default Range read() {
        return Range.EMPTY;
    }

    default void write(Range agreed) {}
}
