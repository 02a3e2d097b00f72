package dev.coracle.store.internal.member;

import dev.coracle.store.Event;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.StoreState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the queries that are waiting for a change in some key ranges. Queries for the same range share one entry of the
 * index. Processing a key change takes logarithmic time for each range that contains the key, plus constant time for
 * each query that it wakes. Callers must limit how many queries wait, and for how long. Thread-safe.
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
        private final List<Range> ranges;
        private final Listener listener;
        private boolean pending;

        private Wait(List<Range> ranges, Listener listener) {
            this.ranges = ranges;
            this.listener = listener;
        }
    }

    /** A key range, and the waits for a change in it. */
    private static final class Range {
        final Span span;
        final long id;
        final Set<Wait> waits = new LinkedHashSet<>(2);

        Range(Span span, long id) {
            this.span = span;
            this.id = id;
        }
    }

    private final Map<Span, Range> ranges =
            new TreeMap<>(Comparator.comparing(Span::key, Span.ORDER).thenComparing(Span::end, Span.ORDER));

    /** The values of {@link #ranges}, indexed by the keys that they contain. */
    private KeyRangeIntervalTree<Range> byKey = new KeyRangeIntervalTree<>();

    /**
     * The ranges whose waits have been woken since the last {@link #sweep}. They stay indexed until then, because a
     * watch soon waits for the same range again.
     */
    private final Set<Range> woken = new LinkedHashSet<>();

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
        Wait wait = new Wait(new ArrayList<>(spans.size()), listener);
        for (Span span : spans) {
            Range range = ranges.computeIfAbsent(span, this::index);
            wait.ranges.add(range);
            range.waits.add(wait);
        }
        // Set last, so that a wait stays without effect if memory runs out above.
        wait.pending = true;
        return wait;
    }

    private Range index(Span span) {
        Range range = new Range(span, nextId++);
        byKey = byKey.plus(span, range.id, range);
        return range;
    }

    /** Removes a wait without notifying its listener. Does nothing if the wait has already ended. */
    synchronized void remove(Wait wait) {
        if (detach(wait)) {
            wait.ranges.forEach(this::dropIfUnused);
        }
    }

    private static boolean detach(Wait wait) {
        boolean pending = wait.pending;
        for (int i = 0; i < wait.ranges.size(); i++) {
            wait.ranges.get(i).waits.remove(wait);
        }
        wait.pending = false;
        return pending;
    }

    private void dropIfUnused(Range range) {
        if (range.waits.isEmpty()) {
            byKey = byKey.minus(range.span, range.id);
            ranges.remove(range.span, range);
        }
    }

    synchronized int indexedRanges() {
        return ranges.size();
    }

    /** Drops the key ranges for which nobody has waited again. Must be called at short intervals. */
    synchronized void sweep() {
        woken.forEach(this::dropIfUnused);
        woken.clear();
    }

    /** Advances to the store's next state, and wakes the queries that wait for a change to any of the changed keys. */
    synchronized void advance(StoreState next, List<Event> events) {
        for (int i = 0; i < events.size() && !ranges.isEmpty(); i++) {
            Event event = events.get(i);
            byKey.find(event.entry().key(), range -> {
                // Drop a range that is found unused, so that further events do not have to visit it.
                dropIfUnused(range);
                endAll(range, next, event.revision() - 1);
            });
        }
        state = next;
    }

    /** Replaces the state and ends all waits, after a change that has no events, such as restoring a snapshot. */
    synchronized void replace(StoreState next) {
        List.copyOf(ranges.values()).forEach(range -> endAll(range, next, state.revision()));
        state = next;
    }

    /** Ends a wait that has timed out. */
    synchronized void expire(Wait wait) {
        end(wait, state, state.revision());
    }

    private void endAll(Range range, StoreState newest, long quietRevision) {
        List.copyOf(range.waits).forEach(wait -> end(wait, newest, quietRevision));
    }

    private void end(Wait wait, StoreState newest, long quietRevision) {
        woken.addAll(wait.ranges);
        if (detach(wait)) {
            wait.listener.onEnd(newest, quietRevision);
        }
    }
}
