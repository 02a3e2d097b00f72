package dev.coracle.store.internal.model;

import dev.coracle.store.Event;
import dev.coracle.store.Lease;
import dev.coracle.store.Result;
import dev.coracle.store.StoreException;
import dev.coracle.store.StoreStatus;
import java.util.List;

/** The response of the store's state machine to a {@link Request}. */
public sealed interface StoreResponse {
    /** The reply to a request that was refused and has changed nothing. */
    record Refused(StoreException.Kind kind, String text) implements StoreResponse {
        public static Refused of(StoreException refusal) {
            return new Refused(refusal.kind(), refusal.getMessage());
        }
    }

    /** The reply to a successful command, with the store's revision after it. */
    record Done(long revision) implements StoreResponse {}

    /** The reply to a transaction, with its results. */
    record Ran(long clusterId, Result.Txn result) implements StoreResponse {}

    /** The reply that describes a granted, renewed or inspected lease. */
    record OfLease(long clusterId, long revision, Lease lease) implements StoreResponse {}

    /** The reply to a status query, with the store's size and limits. */
    record Status(StoreStatus status) implements StoreResponse {}

    /**
     * The response to a waiter that asks for the status of its key in a lock's queue: the key is still waiting, is
     * first in the queue, or no longer exists.
     */
    enum Turn implements StoreResponse {
        WAITING,
        FIRST,
        GONE
    }

    /**
     * A page of events, which may be empty, and the cursor for the next page. One revision's events may be split across
     * pages. In that case the cursor's {@code skip} is not 0, and the next page continues with the same revision.
     */
    record Changes(List<Event> events, Request.Cursor next) implements StoreResponse {}
}
