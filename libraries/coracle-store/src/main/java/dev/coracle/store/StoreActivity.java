package dev.coracle.store;

import org.jspecify.annotations.Nullable;

/**
 * Monitoring data about one process's use of a store. Later versions may add record components, so use the accessors
 * rather than the constructor or record patterns.
 *
 * @param holders the number of locks and elections that the process holds
 * @param waiters the number of the process's acquisitions that are waiting
 * @param lostHolds the number of locks, permits and leaderships that the process has lost since it started
 * @param status the status of the store on this process's member, or null if the process is only a client
 */
public record StoreActivity(
        int holders, int waiters, long lostHolds, @Nullable StoreStatus status) {}
