package dev.coracle.store;

/**
 * How much more a store takes, as one member sees it. Later versions may add components: use the accessors.
 *
 * @param growthRefused whether new keys and leases are refused as {@link StoreException.Kind#FULL}, by the limit or by a heap
 * @param heapUsedBytes an estimate of what the keys, values and leases take on the heap that has the least room left
 * @param heapLimitBytes how much they may take there; 0 if no member has stated its heap
 */
public record StoreCapacity(boolean growthRefused, long heapUsedBytes, long heapLimitBytes) {}
