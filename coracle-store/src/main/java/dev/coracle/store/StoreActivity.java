package dev.coracle.store;

import org.jspecify.annotations.Nullable;

/**
 * What one process does with a store. Later versions may add components: use the accessors.
 *
 * @param holders the locks and elections that it holds
 * @param waiters its attempts that wait for one
 * @param lostHolds how many holds it has lost since it started
 * @param status the store as this member has applied it; null in a process that is no member
 */
public record StoreActivity(
        int holders, int waiters, long lostHolds, @Nullable StoreStatus status) {}
