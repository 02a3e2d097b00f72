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
 * A list of every revision of a store, against which reads and watches are checked. A revision is added when the first
 * member applies it, and is never removed. A <em>position</em> is an index into this list. If the cluster is restored
 * to an older state, the new cluster's revisions are appended to the same list.
 */
final class Journal {
    /**
     * One revision of the store: the changes that it made, and all keys after it. The first revision recorded for a
     * cluster has no changes.
     */
    record Entry(long revision, Keyspace keys, List<Event> events) {}

    private final List<Entry> entries = new ArrayList<>();

    /**
     * The ids of the original cluster and of each restored cluster. Also 0, the cluster id of an uninitialized store.
     */
    private final Set<Long> clusters = new HashSet<>(Set.of(0L));

    private long clusterId = -1;
    private int clusterStart;

    /**
     * Records the revisions in a member's state that are not recorded yet, and passes their changes to {@code onEvent}.
     */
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

    /** Returns the number of clusters seen so far: the original one, and one for each restore. */
    int clusters() {
        return clusters.size() - 1;
    }

    /**
     * Returns the position in this journal that is {@code back} revisions before the newest. Never returns a position
     * before the first revision of the current cluster.
     */
    int recent(int back) {
        return Math.max(clusterStart, newest() - back);
    }

    /**
     * Returns the position of the newest revision in this journal. That revision is committed, so a read that begins
     * now must not see an earlier revision.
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

    /**
     * Returns the indexes of the recorded revisions, starting at {@code from}, in which the store's keys meet a
     * condition.
     */
    IntStream where(int from, Predicate<Keyspace> condition) {
        return IntStream.rangeClosed(from, newest()).filter(position -> condition.test(at(position).keys));
    }

    /**
     * Finds the next revision that matters to a watch of {@code span}. Such a revision either changes a key in the
     * span, or is the first revision of a restored cluster. Searches the journal positions after {@code after}, and
     * returns the position found, or -1.
     */
    int nextChange(int after, Span span) {
        return IntStream.rangeClosed(after + 1, newest())
                .filter(position -> at(position).events.isEmpty()
                        || !eventsAt(position, span).isEmpty())
                .findFirst()
                .orElse(-1);
    }

    /**
     * Returns the changes that the revision at index {@code position} made to keys in {@code span}, in the form in
     * which a watch reports them.
     */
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

    /**
     * Returns the key of the client that holds a lock, or that has won one of the store's {@code Election}s. Each
     * competing client has one key in the range {@code queue}. The key that was created first wins.
     */
    static Optional<KeyValue> first(Keyspace keys, Span queue) {
        return keys.ascending(queue).stream().min(Comparator.comparingLong(KeyValue::createRevision));
    }

    static Optional<String> leader(Keyspace keys, Span queue) {
        return first(keys, queue).map(entry -> entry.value().toStringUtf8());
    }
}
