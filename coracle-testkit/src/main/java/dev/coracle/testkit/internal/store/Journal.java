package dev.coracle.testkit.internal.store;

import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Keyspace;
import dev.coracle.store.internal.model.State;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Every revision of a store, noted when the first member applies it and never compacted. A position counts the entries here.
 * A cluster that replaces the one before goes on in the same journal.
 */
final class Journal {
    /** A revision, with the keys after it. The first one of a cluster has no events. */
    record Entry(long revision, Keyspace keys, List<Event> events) {}

    private final List<Entry> entries = new ArrayList<>();

    /** The ids of all clusters so far, and the 0 of a store that has not begun. */
    private final Set<Long> clusters = new HashSet<>(Set.of(0L));

    private long clusterId = -1;
    private int clusterStart;

    /** Notes the revisions that are new in a member's state, and passes their events on. */
    void extend(State state, Consumer<Event> onEvent) {
        if (clusters.add(state.clusterId())) {
            clusterId = state.clusterId();
            clusterStart = entries.size();
            entries.add(new Entry(state.revision(), state.keys(), List.of()));
        }
        if (state.clusterId() != clusterId) {
            return;
        }
        for (long revision = at(newest()).revision + 1; revision <= state.revision(); revision++) {
            List<Event> events = state.history().eventsAt(revision);
            entries.add(new Entry(revision, state.history().keysAt(revision), events));
            events.forEach(onEvent);
        }
    }

    /** How many clusters have begun. */
    int clusters() {
        return clusters.size() - 1;
    }

    /** One of the last positions of the newest cluster. */
    int recent(int back) {
        return Math.max(clusterStart, newest() - back);
    }

    /** The last position. It is committed, so no read that begins now may see an earlier one. */
    int newest() {
        return entries.size() - 1;
    }

    Entry at(int position) {
        return entries.get(position);
    }

    Keyspace keys() {
        return at(newest()).keys;
    }

    /** The positions from one on at which the keys meet a condition. */
    IntStream where(int from, Predicate<Keyspace> condition) {
        return IntStream.rangeClosed(from, newest()).filter(position -> condition.test(at(position).keys));
    }

    /** The first position after one that has events in a span, or at which a new cluster begins; -1 if there is none. */
    int nextChange(int after, Span span) {
        return IntStream.rangeClosed(after + 1, newest())
                .filter(position -> at(position).events.isEmpty()
                        || !eventsAt(position, span).isEmpty())
                .findFirst()
                .orElse(-1);
    }

    /** The events of a span, as a watch reports them. */
    List<Event> eventsAt(int position, Span span) {
        return at(position).events.stream()
                .filter(event -> span.contains(event.entry().key()))
                .map(Event::withoutPrevious)
                .toList();
    }

    /** The texts in a span, by the rest of their keys behind its prefix. */
    static Map<String, String> content(Keyspace keys, Span prefix) {
        Map<String, String> content = new HashMap<>();
        keys.ascending(prefix)
                .forEach(entry ->
                        content.put(nameOf(entry, prefix), entry.value().toStringUtf8()));
        return content;
    }

    static String nameOf(KeyValue entry, Span prefix) {
        return entry.key().substring(prefix.key().size()).toStringUtf8();
    }

    /** The key that holds a lock or leads an election. */
    static Optional<KeyValue> first(Keyspace keys, Span queue) {
        return keys.ascending(queue).stream().min(Comparator.comparingLong(KeyValue::createRevision));
    }

    static Optional<String> leader(Keyspace keys, Span queue) {
        return first(keys, queue).map(entry -> entry.value().toStringUtf8());
    }
}
