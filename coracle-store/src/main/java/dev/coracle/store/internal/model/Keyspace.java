package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/** The keys of one revision. Immutable; revisions share all that they have in common. */
public final class Keyspace {
    public static final Keyspace EMPTY = new Keyspace(TreePMap.<byte[], KeyValue>empty(Arrays::compareUnsigned));

    /**
     * In the order of {@link Span#ORDER}. Searching it is the largest part of a write, and arrays are compared with fewer cache misses
     * than byte strings, and many bytes at a time.
     */
    private final TreePMap<byte[], KeyValue> tree;

    private Keyspace(TreePMap<byte[], KeyValue> tree) {
        this.tree = tree;
    }

    public int size() {
        return tree.size();
    }

    public @Nullable KeyValue get(ByteString key) {
        return tree.get(KeyBytes.of(key));
    }

    /** The entries of a span by ascending key. Finding and counting them takes logarithmic time. */
    public Collection<KeyValue> ascending(Span span) {
        return span.isSingle() ? single(span.key()) : range(span).values();
    }

    Collection<KeyValue> descending(Span span) {
        return span.isSingle()
                ? single(span.key())
                : range(span).descendingMap().values();
    }

    private List<KeyValue> single(ByteString key) {
        KeyValue found = tree.get(KeyBytes.of(key));
        return found == null ? List.of() : List.of(found);
    }

    private TreePMap<byte[], KeyValue> range(Span span) {
        if (span.isEmpty()) {
            return EMPTY.tree;
        }
        return span.isUnbounded()
                ? tree.tailMap(KeyBytes.of(span.key()))
                : tree.subMap(KeyBytes.of(span.key()), KeyBytes.of(span.end()));
    }

    /** The keys after an event. */
    public Keyspace after(Event event) {
        KeyValue entry = event.entry();
        byte[] key = KeyBytes.of(entry.key());
        return new Keyspace(event.isDeletion() ? tree.minus(key) : tree.plus(key, entry));
    }

    /** The keys after those events of a revision that are in a span. */
    Keyspace after(List<Event> events, Span span) {
        Keyspace keys = this;
        for (Event event : events) {
            keys = span.contains(event.entry().key()) ? keys.after(event) : keys;
        }
        return keys;
    }

    /** The keys before those events of a revision that are in a span. The events must have their previous entries. */
    Keyspace before(List<Event> events, Span span) {
        TreePMap<byte[], KeyValue> earlier = tree;
        for (int i = events.size() - 1; i >= 0; i--) {
            ByteString key = events.get(i).entry().key();
            KeyValue previous = events.get(i).previous();
            if (span.contains(key)) {
                earlier = previous == null ? earlier.minus(KeyBytes.of(key)) : earlier.plus(KeyBytes.of(key), previous);
            }
        }
        return new Keyspace(earlier);
    }
}
