package dev.coracle.internal.directory;

/**
 * Makes cluster ids that say how their cluster began. Every member knows that then: ids travel in tickets, handshakes and
 * cluster files, also through versions that do not know their parts.
 *
 * <pre>
 * begun by one founder:   40 bits of time, in units of 16 ms | 24 random bits
 * restored or recovered:  24 bits of a fixed mark            | 40 random bits
 * </pre>
 *
 * <p>An id that is derived from a list of members, or that an older version drew, has the mark by chance once in 16 million.
 */
public final class ClusterIds {
    private static final long MARK_MASK = -1L << 40;
    private static final long RESTORED_MARK = 0xbac0deL << 40;
    private static final long TIME_MASK = -1L << 24;

    private ClusterIds() {}

    /** The id of a cluster that one member begins empty: not 0, and without the mark. */
    public static long founded(long nowMillis, long random) {
        long id = time(nowMillis) | (random & ~TIME_MASK);
        return id == 0 ? 1 : id;
    }

    /** Never negative, whereas the mark is. */
    private static long time(long millis) {
        return (millis << 20) & TIME_MASK & Long.MAX_VALUE;
    }

    /**
     * Tells whether a cluster was founded during the life of another one. An id without a time seems so only by chance: once
     * in 200,000 for each day of that life.
     *
     * @param older an id that {@link #founded} made
     */
    public static boolean isFoundedAfter(long clusterId, long older, long nowMillis) {
        long founded = clusterId & TIME_MASK;
        return founded > older && founded <= time(nowMillis);
    }

    /** The id of a cluster that begins with another cluster's data, from a random number. */
    public static long restored(long random) {
        return RESTORED_MARK | (random & ~MARK_MASK);
    }

    /** Tells whether a cluster began by restore or recover. */
    public static boolean isRestored(long clusterId) {
        return (clusterId & MARK_MASK) == RESTORED_MARK;
    }
}
