package dev.coracle.store.internal.model;

import dev.coracle.store.Event;
import dev.coracle.store.Lease;
import dev.coracle.store.Result;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreStatus;
import java.util.List;

/** What the store's state machine answers to a {@link Request}. */
public sealed interface Reply {
    /** A refusal. Nothing has changed. */
    record Refused(StoreException.Kind kind, String text) implements Reply {
        public static Refused of(StoreException refusal) {
            return new Refused(refusal.kind(), refusal.getMessage());
        }
    }

    /** A success, with the revision afterwards. */
    record Done(long revision) implements Reply {}

    /** The results of a transaction. */
    record Ran(long clusterId, Result.Txn result) implements Reply {}

    /** A lease that was granted, renewed or inspected. */
    record OfLease(long clusterId, long revision, Lease lease) implements Reply {}

    /** The store's size. */
    record Status(StoreStatus status) implements Reply {}

    /** Where a key stands in the queue of a lock. */
    enum Turn implements Reply {
        WAITING,
        FIRST,
        GONE
    }

    /** Events, possibly none, and where to go on. The last revision is incomplete if the cursor skips events. */
    record Changes(List<Event> events, Request.Cursor next) implements Reply {}
}
