package dev.coracle.etcd.internal.service;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Remembers which queue keys recently acquired a lock or won an election through this member. Keys are identified by
 * their create revision. The cache has a fixed size, so it may forget a key. Thread-safe.
 */
final class RecentLockOwners {
    private final AtomicLongArray revisions = new AtomicLongArray(1024);

    void add(long createRevision) {
        revisions.set(slotOf(createRevision), createRevision);
    }

    boolean contains(long createRevision) {
        return revisions.get(slotOf(createRevision)) == createRevision;
    }

    private int slotOf(long createRevision) {
        return Math.floorMod(createRevision, revisions.length());
    }
}
