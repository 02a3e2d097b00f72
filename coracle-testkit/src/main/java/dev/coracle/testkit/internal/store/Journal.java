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
 * A record of every revision of a store, against which reads and watches are checked. A revision is added when the
 * first member applies it, and is never compacted. A <em>position</em> is an index into this record. A cluster that
 * replaces an earlier one continues the same journal.
 */
final class Journal {
    /** A revision, its events, and all keys after it. The first entry of each cluster has no events. */
    record Entry(long revision, Keyspace keys, List<Event> events) {}

    private final List<Entry> entries = new ArrayList<>();

    /** The ids of all clusters so far, and 0, which is the id in a store that is not initialized yet. */
    private final Set<Long> clusters = new HashSet<>(Set.of(0L));

    private long clusterId = -1;
    private int clusterStart;

    /** Adds the revisions of a member's state that the journal lacks, and passes their events to {@code onEvent}. */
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

    /** Returns the number of clusters that the journal has seen. */
    int clusters() {
        return clusters.size() - 1;
    }

    /**
     * Returns the position {@code back} entries before the newest, but not one before the beginning of the current
     * cluster.
     */
    int recent(int back) {
        return Math.max(clusterStart, newest() - back);
    }

    /**
     * Returns the newest position. Its revision is committed, so a read that begins now must not see an earlier one.
     */
    int newest() {
        return entries.size() - 1;
    }

    Entry at(int position) {
        return entries.get(position);
    }

    Keyspace keys() {
        return at(newest()).keys;
    }

    /** Returns the positions, starting at {@code from}, at which the store's keys meet a condition. */
    IntStream where(int from, Predicate<Keyspace> condition) {
        return IntStream.rangeClosed(from, newest()).filter(position -> condition.test(at(position).keys));
    }

    /**
     * Returns the first position after {@code after} that changes a key in the span or begins a new cluster; -1 if
     * there is none.
     */
    int nextChange(int after, Span span) {
        return IntStream.rangeClosed(after + 1, newest())
                .filter(position -> at(position).events.isEmpty()
                        || !eventsAt(position, span).isEmpty())
                .findFirst()
                .orElse(-1);
    }

    /** Returns the events at a position that concern keys in the span, in the form in which a watch reports them. */
    List<Event> eventsAt(int position, Span span) {
        return at(position).events.stream()
                .filter(event -> span.contains(event.entry().key()))
                .map(Event::withoutPrevious)
                .toList();
    }

    /** Returns the entries under a prefix as a map of strings, with the prefix removed from their keys. */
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

    /** Returns the oldest key in the queue of a lock or an election. That key belongs to the holder or leader. */
    static Optional<KeyValue> first(Keyspace keys, Span queue) {
        return keys.ascending(queue).stream().min(Comparator.comparingLong(KeyValue::createRevision));
    }

    static Optional<String> leader(Keyspace keys, Span queue) {
        return first(keys, queue).map(entry -> entry.value().toStringUtf8());
    }
}
