package dev.coracle.store;

/**
 * A store's remaining capacity, as seen by one member. Later versions may add record components, so use the accessors
 * rather than the constructor or record patterns.
 *
 * @param growthRefused whether new keys and leases are rejected as {@link StoreException.Kind#FULL}, because of the
 *     size limit or a member's heap
 * @param heapUsedBytes the estimated heap usage of the keys, values and leases, on the member with the least free heap
 * @param heapLimitBytes the heap that the store may use on that member, or 0 if no member has reported its heap
 */
public record StoreCapacity(boolean growthRefused, long heapUsedBytes, long heapLimitBytes) {}
