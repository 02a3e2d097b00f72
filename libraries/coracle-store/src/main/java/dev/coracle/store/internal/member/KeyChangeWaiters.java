package dev.coracle.store.internal.member;

import dev.coracle.store.Event;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.StoreState;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the queries that are waiting for a change in some key ranges. Processing a key change takes logarithmic time,
 * plus logarithmic time for each query that it wakes. Callers must limit how many queries wait, and for how long.
 * Thread-safe.
 */
final class KeyChangeWaiters {
    /**
     * A listener that is notified once, when its wait ends. It is called on the state machine's thread or the timer
     * thread, so it must pass any real work to another thread. If it throws on the state machine's thread, the member
     * stops.
     */
    interface Listener {
        /**
         * Called when the wait ends.
         *
         * @param quietRevision the last revision up to which none of the awaited keys has changed since the wait began
         */
        void onEnd(StoreState state, long quietRevision);
    }

    /** One listener's wait for a change in some key ranges. */
    static final class Wait {
        private final List<Span> spans;
        private final Listener listener;

        /**
         * The ID under which the first awaited key range is stored in the interval tree {@code bySpan}. Further key
         * ranges have the following IDs.
         */
        private final long firstId;

        private Wait(List<Span> spans, Listener listener, long firstId) {
            this.spans = spans;
            this.listener = listener;
            this.firstId = firstId;
        }
    }

    private final Set<Wait> all = new LinkedHashSet<>();

    /** All registered waits, indexed by key range. */
    private KeyRangeIntervalTree<Wait> bySpan = new KeyRangeIntervalTree<>();

    private long nextId;

    /**
     * The latest store state that this object has processed. All queries that were waiting for a change up to this
     * state have been woken.
     */
    private StoreState state;

    KeyChangeWaiters(StoreState state) {
        this.state = state;
    }

    synchronized StoreState state() {
        return state;
    }

    /**
     * Registers a listener that waits for a change in the given key ranges. Returns null without registering it if the
     * store has changed since {@code seen}, the state that the caller has already checked.
     */
    synchronized @Nullable Wait maybeAdd(List<Span> spans, StoreState seen, Listener listener) {
        if (seen.revision() != state.revision() || seen.clusterId() != state.clusterId()) {
            return null;
        }
        Wait wait = new Wait(spans, listener, nextId);
        KeyRangeIntervalTree<Wait> tree = bySpan;
        for (Span span : spans) {
            tree = tree.plus(span, nextId++, wait);
        }
        all.add(wait);
        bySpan = tree;
        return wait;
    }

    /** Removes a wait without notifying its listener. Returns false if the wait had already ended. */
    synchronized boolean remove(Wait wait) {
        if (!all.contains(wait)) {
            return false;
        }
        KeyRangeIntervalTree<Wait> tree = bySpan;
        for (int i = 0; i < wait.spans.size(); i++) {
            tree = tree.minus(wait.spans.get(i), wait.firstId + i);
        }
        bySpan = tree;
        return all.remove(wait);
    }

    /** Advances to the store's next state, and wakes the queries that wait for a change to any of the changed keys. */
    synchronized void advance(StoreState next, List<Event> events) {
        for (int i = 0; i < events.size() && !all.isEmpty(); i++) {
            Event event = events.get(i);
            bySpan.find(event.entry().key(), wait -> end(wait, next, event.revision() - 1));
        }
        state = next;
    }

    /** Replaces the state and ends all waits, after a change that has no events, such as restoring a snapshot. */
    synchronized void replace(StoreState next) {
        List.copyOf(all).forEach(wait -> end(wait, next, state.revision()));
        state = next;
    }

    /** Ends a wait that has timed out. */
    synchronized void expire(Wait wait) {
        end(wait, state, state.revision());
    }

    private void end(Wait wait, StoreState newest, long quietRevision) {
        if (remove(wait)) {
            wait.listener.onEnd(newest, quietRevision);
        }
    }
}
