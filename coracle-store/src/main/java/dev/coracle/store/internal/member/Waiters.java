package dev.coracle.store.internal.member;

import com.google.protobuf.ByteString;
import dev.coracle.store.Event;
import dev.coracle.store.Span;
import dev.coracle.store.StoreException;
import dev.coracle.store.internal.model.State;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * The questions that wait for a change in some spans. A span is filed under the prefix that all its keys share, so a change
 * costs one look-up for each length of prefix in use, however many questions wait. Thread-safe.
 */
final class Waiters {
    static final int MAX_WAITING = 4096;

    /** Longer prefixes are filed under their beginning, which bounds the look-ups. */
    private static final int MAX_PREFIX_BYTES = 256;

    /** Hears, once, that a wait has ended. Called on the applier's or the timer's thread, so it only passes the news on. */
    interface Listener {
        /** The spans have had no event from the beginning of the wait up to {@code quietRevision}. */
        void onEnd(State state, long quietRevision);
    }

    /** One wait. Two waits are never equal. */
    static final class Wait {
        final List<Span> spans;
        final long deadlineNanos;
        final Listener listener;

        Wait(List<Span> spans, long deadlineNanos, Listener listener) {
            this.spans = spans;
            this.deadlineNanos = deadlineNanos;
            this.listener = listener;
        }
    }

    private final int maxWaiting;
    private final Set<Wait> all = new LinkedHashSet<>();

    /** The waits by the length of a prefix, and by that prefix. No inner map or set is empty. */
    private final NavigableMap<Integer, Map<ByteString, Set<Wait>>> index = new TreeMap<>();

    /** The state up to which all waits have been compared with the events. */
    private State state;

    Waiters(State state) {
        this(state, MAX_WAITING);
    }

    Waiters(State state, int maxWaiting) {
        this.state = state;
        this.maxWaiting = maxWaiting;
    }

    synchronized State state() {
        return state;
    }

    /**
     * Adds a wait, unless the store has moved on from the state that the caller has looked at.
     *
     * @throws StoreException if too many wait
     */
    synchronized boolean maybeAdd(Wait wait, State seen) {
        if (seen.revision() != state.revision() || seen.clusterId() != state.clusterId()) {
            return false;
        }
        if (all.size() == maxWaiting) {
            throw new StoreException(
                    StoreException.Kind.OVERLOADED,
                    maxWaiting + " watches and waiters wait on this member already, which is the limit; try again");
        }
        all.add(wait);
        for (Span span : wait.spans) {
            ByteString prefix = filedUnder(span);
            index.computeIfAbsent(prefix.size(), length -> new HashMap<>())
                    .computeIfAbsent(prefix, unused -> new LinkedHashSet<>())
                    .add(wait);
        }
        return true;
    }

    /** Removes a wait without telling its listener. */
    synchronized void remove(Wait wait) {
        all.remove(wait);
        for (Span span : wait.spans) {
            ByteString prefix = filedUnder(span);
            index.computeIfPresent(prefix.size(), (length, byPrefix) -> {
                byPrefix.computeIfPresent(
                        prefix, (unused, waits) -> waits.remove(wait) && waits.isEmpty() ? null : waits);
                return byPrefix.isEmpty() ? null : byPrefix;
            });
        }
    }

    private static ByteString filedUnder(Span span) {
        ByteString prefix = commonPrefix(span);
        return prefix.substring(0, Math.min(prefix.size(), MAX_PREFIX_BYTES));
    }

    private static ByteString commonPrefix(Span span) {
        ByteString key = span.key();
        if (span.isSingle() || span.equals(Span.prefix(key))) {
            return key;
        }
        int length = 0;
        while (!span.isUnbounded()
                && length < Math.min(key.size(), span.end().size())
                && key.byteAt(length) == span.end().byteAt(length)) {
            length++;
        }
        return key.substring(0, length);
    }

    /** Ends the waits that the events of one command concern. */
    synchronized void advance(State next, List<Event> events) {
        state = next;
        for (int i = 0; i < events.size() && !all.isEmpty(); i++) {
            Event event = events.get(i);
            waitsFor(event.entry().key()).forEach(wait -> end(wait, event.revision() - 1));
        }
    }

    private Set<Wait> waitsFor(ByteString key) {
        Set<Wait> found = new LinkedHashSet<>();
        index.headMap(key.size(), true).forEach((length, byPrefix) -> {
            for (Wait wait : byPrefix.getOrDefault(key.substring(0, length), Set.of())) {
                if (wait.spans.stream().anyMatch(span -> span.contains(key))) {
                    found.add(wait);
                }
            }
        });
        return found;
    }

    /** Ends all waits, because the state has changed without events. */
    synchronized void replace(State next) {
        long quietRevision = state.revision();
        state = next;
        List.copyOf(all).forEach(wait -> end(wait, quietRevision));
    }

    /** Ends the waits whose time is up. */
    synchronized void expire(long nowNanos) {
        all.stream()
                .filter(wait -> nowNanos - wait.deadlineNanos >= 0)
                .toList()
                .forEach(wait -> end(wait, state.revision()));
    }

    private void end(Wait wait, long quietRevision) {
        remove(wait);
        wait.listener.onEnd(state, quietRevision);
    }
}
