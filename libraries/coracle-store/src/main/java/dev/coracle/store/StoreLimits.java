package dev.coracle.store;

/**
 * The size limits of a store, which keeps all its data on the heap of every member. The limits are replicated, so they
 * are the same on all members.
 *
 * @param liveBytes the limit for current keys and values, counting 150 extra bytes per key and per lease. Writes that
 *     would exceed it are rejected
 * @param historyBytes the limit for past events and their previous values, counting 600 extra bytes per event. Beyond
 *     it, the oldest events are compacted
 */
public record StoreLimits(long liveBytes, long historyBytes) {
    /** The default limits: 128 MiB of live data and 64 MiB of history. */
    public static final StoreLimits DEFAULTS = new StoreLimits(128L << 20, 64L << 20);

    /**
     * Creates the limits.
     *
     * @throws IllegalArgumentException if a limit is negative
     */
    public StoreLimits {
        if (liveBytes < 0 || historyBytes < 0) {
            throw new IllegalArgumentException(
                    "limits: liveBytes " + liveBytes + " and historyBytes " + historyBytes + " must not be negative");
        }
    }
}
