package dev.coracle.internal.management.backup;

/** Chooses the term with which a restored or recovered cluster begins. */
public final class RestoredTerms {
    /**
     * The margin by which a restored cluster's first term exceeds the old cluster's last known term, in case that
     * cluster held further elections. The margin is small because a later restore may use the time in milliseconds as
     * its first term, which must exceed all earlier terms.
     */
    private static final long TERM_MARGIN = 100;

    private RestoredTerms() {}

    /**
     * Returns the first term of a restored or recovered cluster. The term is at least the current time in milliseconds.
     * It therefore exceeds even unknown terms of the old cluster, because terms grow more slowly than one per
     * millisecond.
     */
    public static long firstTerm(long knownTerm, long nowMillis) {
        return Math.max(knownTerm + TERM_MARGIN, nowMillis);
    }
}
