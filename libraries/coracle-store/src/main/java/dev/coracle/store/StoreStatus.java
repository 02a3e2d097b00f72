package dev.coracle.store;

/**
 * The size and limits of a store at one revision. Later versions may add record components, so use the accessors rather
 * than the constructor or record patterns.
 *
 * @param compactedRevision the oldest revision that can still be read or watched, or 0 if the history has never been
 *     compacted
 * @param liveBytes the size of the current data, as counted against {@link StoreLimits#liveBytes}
 * @param historyBytes the size of the history, as counted against {@link StoreLimits#historyBytes}
 */
public record StoreStatus(
        long revision,
        long compactedRevision,
        long keys,
        long leases,
        long liveBytes,
        long historyBytes,
        StoreLimits limits) {}
