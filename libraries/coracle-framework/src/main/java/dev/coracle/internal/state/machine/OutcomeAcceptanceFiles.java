package dev.coracle.internal.state.machine;

/** The files with which an operator lets a member keep outcomes that differ from those in the log. */
public interface OutcomeAcceptanceFiles {
    /** Returns the last log index up to which differences are accepted, or 0. */
    default long acceptedIndex() {
        return 0;
    }

    /** Tells an operator how to accept the differences up to {@code index}. */
    default String adviceToAccept(long index) {
        return "replace the member";
    }
}
