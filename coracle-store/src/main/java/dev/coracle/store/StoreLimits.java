package dev.coracle.store;

/**
 * How much a store keeps. All of it is on the heap of every member. The limits are replicated.
 *
 * @param liveBytes the keys and values, with 150 bytes for each key and each lease. Beyond it, growth is refused.
 * @param historyBytes the events with their previous values, and 600 bytes for each. Beyond it, the oldest are compacted.
 */
public record StoreLimits(long liveBytes, long historyBytes) {
    /** 128 MiB and 64 MiB. */
    public static final StoreLimits DEFAULTS = new StoreLimits(128L << 20, 64L << 20);

    /**
     * Checks the limits.
     *
     * @throws IllegalArgumentException if one is negative
     */
    public StoreLimits {
        if (liveBytes < 0 || historyBytes < 0) {
            throw new IllegalArgumentException(
                    "limits: liveBytes " + liveBytes + " and historyBytes " + historyBytes + " must not be negative");
        }
    }
}
