package dev.coracle.etcd.internal.wire;

import dev.coracle.store.Span;

/** A message on a stream of watches. */
public sealed interface WatchRequest {
    /**
     * Begins a watch.
     *
     * @param start its first revision, or 0 for the next one
     * @param id 0 for one of the server's choice
     */
    record Create(
            Span span,
            long start,
            long id,
            boolean withPuts,
            boolean withDeletions,
            boolean withPrevious,
            boolean notifiesProgress,
            boolean allowsFragments)
            implements WatchRequest {}

    /** Ends a watch. */
    record Cancel(long id) implements WatchRequest {}

    /** Asks up to which revision all events have been sent. */
    record Progress() implements WatchRequest {}

    /** A kind of message that this version does not know. It is ignored, as in etcd. */
    record Unknown() implements WatchRequest {}
}
