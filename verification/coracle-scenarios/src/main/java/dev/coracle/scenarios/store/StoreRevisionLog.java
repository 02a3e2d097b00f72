package dev.coracle.scenarios.store;

import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import dev.coracle.store.internal.model.Keyspace;
import dev.coracle.store.internal.model.StoreState;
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
 * Records every revision of the key-value store, so that the results of reads and watches can be checked. A revision is
 * appended as soon as any member has applied it, and is never removed. If the cluster is restored to an older state,
 * the restored cluster's revisions are appended to the same log. Revision numbers can therefore repeat, so the methods
 * identify a revision by its <em>position</em>: its index in this log.
 */
final class StoreRevisionLog {
    /**
     * One revision of the store. {@code events} are the changes that the revision made, and {@code keys} is the store's
     * whole content after those changes. {@code events} is empty in the first entry of the original cluster, and in the
     * first entry of each restored cluster.
     */
    record Entry(long revision, Keyspace keys, List<Event> events) {}

    private final List<Entry> entries = new ArrayList<>();

    /**
     * The cluster ids seen so far, kept to notice when a restore has created a new cluster. The set contains 0 from the
     * start, so that an uninitialized store, whose cluster id is 0, does not count as a new cluster.
     */
    private final Set<Long> clusters = new HashSet<>(Set.of(0L));

    private long clusterId = -1;
    private int clusterStart;

    /**
     * Appends the revisions that a member has applied and that this revision log still lacks. {@code state} is that
     * member's copy of the store. Calls {@code onEvent} for each key change in the appended revisions.
     */
    void extend(StoreState state, Consumer<Event> onEvent) {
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
     * Returns the position in this revision log that is {@code back} entries before the newest one, but not before the
     * cluster's most recent restore.
     */
    int recent(int back) {
        return Math.max(clusterStart, newest() - back);
    }

    /**
     * Returns the index of this revision log's newest entry. The store revision in that entry is committed, so a read
     * that begins now must not see an earlier revision.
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
     * Finds the revisions at which the store's content met {@code condition}, and returns their indexes in this
     * revision log. The search begins at index {@code from}.
     */
    IntStream where(int from, Predicate<Keyspace> condition) {
        return IntStream.rangeClosed(from, newest()).filter(position -> condition.test(at(position).keys));
    }

    /**
     * Finds the next revision that matters to a client that watches the key range {@code span}. Such a revision either
     * changes a key in that range, or is the first revision of a restored cluster. The search begins at index
     * {@code after + 1} of this revision log. Returns the index of the revision found, or -1 if there is none.
     */
    int nextChange(int after, Span span) {
        return IntStream.rangeClosed(after + 1, newest())
                .filter(position -> at(position).events.isEmpty()
                        || !eventsAt(position, span).isEmpty())
                .findFirst()
                .orElse(-1);
    }

    /**
     * Returns the events that a watch of the key range {@code span} should report for one revision. {@code position} is
     * the index of that revision in this revision log.
     */
    List<Event> eventsAt(int position, Span span) {
        return at(position).events.stream()
                .filter(event -> span.contains(event.entry().key()))
                .map(Event::withoutPrevious)
                .toList();
    }

    /**
     * Returns the part of the store under {@code prefix} as a map of strings, with the prefix removed from each key.
     */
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
     * Finds out which client holds a lock or leads an {@code Election}. Each competing client has created one key in
     * the key range {@code queue}, and the oldest of these keys wins. Returns the winning key with its value, or empty
     * if no client competes.
     */
    static Optional<KeyValue> first(Keyspace keys, Span queue) {
        return keys.ascending(queue).stream().min(Comparator.comparingLong(KeyValue::createRevision));
    }

    static Optional<String> leader(Keyspace keys, Span queue) {
        return first(keys, queue).map(entry -> entry.value().toStringUtf8());
    }
}
