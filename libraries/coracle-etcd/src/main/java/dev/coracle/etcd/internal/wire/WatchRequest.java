package dev.coracle.etcd.internal.wire;

import dev.coracle.store.Span;

/** A request on a watch stream. */
public sealed interface WatchRequest {
    /**
     * A request to create a watch.
     *
     * @param start the watch's first revision, or 0 for the next revision
     * @param id the watch's ID, or 0 to let the server choose one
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

    /** A request to cancel a watch. */
    record Cancel(long id) implements WatchRequest {}

    /** A request for the revision up to which all events have been sent. */
    record Progress() implements WatchRequest {}

    /** A kind of message that this version does not know. It is ignored, as in etcd. */
    record Unknown() implements WatchRequest {}
}
