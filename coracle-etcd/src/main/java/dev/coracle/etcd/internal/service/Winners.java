package dev.coracle.etcd.internal.service;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A lossy cache of the create revisions of keys that recently won a lock or an election through this member.
 * Thread-safe.
 */
final class Winners {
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
