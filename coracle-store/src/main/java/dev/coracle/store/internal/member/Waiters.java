package dev.coracle.store.internal.member;

import dev.coracle.store.Event;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.State;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The waits for a change in some spans. An event costs logarithmic time for each wait that it ends, and as much if it ends none.
 * Whoever adds waits limits their number and their time. Thread-safe.
 */
final class Waiters {
    /**
     * Hears, once, that a wait has ended. Called on the applier's or the timer's thread, so it only passes the news on. What it
     * throws on the applier stops the member.
     */
    interface Listener {
        /** The spans have had no event from the beginning of the wait up to {@code quietRevision}. */
        void onEnd(State state, long quietRevision);
    }

    /** One wait. Two waits are never equal. */
    static final class Wait {
        private final List<Span> spans;
        private final Listener listener;

        /** The id of the first span in the tree. Those of the others follow. */
        private final long firstId;

        private Wait(List<Span> spans, Listener listener, long firstId) {
            this.spans = spans;
            this.listener = listener;
            this.firstId = firstId;
        }
    }

    private final Set<Wait> all = new LinkedHashSet<>();

    /** The spans of {@link #all}. */
    private SpanTree<Wait> bySpan = new SpanTree<>();

    private long nextId;

    /** The state up to which all waits have been compared with the events, and their listeners called. */
    private State state;

    Waiters(State state) {
        this.state = state;
    }

    synchronized State state() {
        return state;
    }

    /** Adds a wait, or returns null if the store has moved on from the state that the caller has looked at. */
    synchronized @Nullable Wait maybeAdd(List<Span> spans, State seen, Listener listener) {
        if (seen.revision() != state.revision() || seen.clusterId() != state.clusterId()) {
            return null;
        }
        Wait wait = new Wait(spans, listener, nextId);
        SpanTree<Wait> tree = bySpan;
        for (Span span : spans) {
            tree = tree.plus(span, nextId++, wait);
        }
        all.add(wait);
        bySpan = tree;
        return wait;
    }

    /** Removes a wait without telling its listener. Returns false if it has ended before. */
    synchronized boolean remove(Wait wait) {
        if (!all.contains(wait)) {
            return false;
        }
        SpanTree<Wait> tree = bySpan;
        for (int i = 0; i < wait.spans.size(); i++) {
            tree = tree.minus(wait.spans.get(i), wait.firstId + i);
        }
        bySpan = tree;
        return all.remove(wait);
    }

    /** Ends the waits that the events of one command concern. */
    synchronized void advance(State next, List<Event> events) {
        for (int i = 0; i < events.size() && !all.isEmpty(); i++) {
            Event event = events.get(i);
            bySpan.find(event.entry().key(), wait -> end(wait, next, event.revision() - 1));
        }
        state = next;
    }

    /** Ends all waits, because the state has changed without events. */
    synchronized void replace(State next) {
        List.copyOf(all).forEach(wait -> end(wait, next, state.revision()));
        state = next;
    }

    /** Ends a wait whose time is up. */
    synchronized void expire(Wait wait) {
        end(wait, state, state.revision());
    }

    private void end(Wait wait, State newest, long quietRevision) {
        if (remove(wait)) {
            wait.listener.onEnd(newest, quietRevision);
        }
    }
}
