package dev.coracle.store;

/**
 * The size of a store, as of one revision. Later versions may add components: use the accessors.
 *
 * @param compactedRevision the revision below which nothing can be read or watched; 0 if there was no compaction
 * @param liveBytes what counts against {@link StoreLimits#liveBytes}
 * @param historyBytes what counts against {@link StoreLimits#historyBytes}
 */
public record StoreStatus(
        long revision,
        long compactedRevision,
        long keys,
        long leases,
        long liveBytes,
        long historyBytes,
        StoreLimits limits) {}
