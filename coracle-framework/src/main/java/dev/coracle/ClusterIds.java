package dev.coracle;

/**
 * Makes cluster ids. The id of a cluster that began by restore or recover has a fixed mark in its upper 24 bits, so every
 * member knows that origin: ids travel in tickets and cluster files, also through versions that do not know the mark.
 *
 * <p>An id that is derived from a list of members, or that an older version drew, has the mark by chance once in 16 million.
 */
final class ClusterIds {
    private static final long MARK_MASK = -1L << 40;
    private static final long RESTORED_MARK = 0xbac0deL << 40;

    private ClusterIds() {}

    /** The id of a cluster that begins empty, from a random number: not 0, and without the mark. */
    static long founded(long random) {
        return random == 0 || isRestored(random) ? ~random : random;
    }

    /** The id of a cluster that begins with another cluster's data, from a random number. */
    static long restored(long random) {
        return RESTORED_MARK | (random & ~MARK_MASK);
    }

    /** Tells whether a cluster began by restore or recover. */
    static boolean isRestored(long clusterId) {
        return (clusterId & MARK_MASK) == RESTORED_MARK;
    }
}
