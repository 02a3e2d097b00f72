package dev.coracle.store.internal.model;

import com.google.protobuf.ByteString;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import dev.coracle.store.Span;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The keys and values at one revision. Immutable, and shares its unchanged parts with other revisions. */
public final class Keyspace {
    public static final Keyspace EMPTY = new Keyspace(KeyTree.EMPTY);

    /** The entries, sorted by {@link Span#ORDER}. */
    private final KeyTree tree;

    private Keyspace(KeyTree tree) {
        this.tree = tree;
    }

    public int size() {
        return tree.size();
    }

    public @Nullable KeyValue get(ByteString key) {
        return tree.get(KeyBackingArrayAccessor.of(key));
    }

    /** Returns a key's {@linkplain KeyTree#pathOf path}, with which it is read and overwritten without a search. */
    long pathOf(ByteString key) {
        return tree.pathOf(KeyBackingArrayAccessor.of(key));
    }

    @Nullable
    KeyValue at(long path) {
        return tree.at(path);
    }

    Keyspace overwrite(long path, KeyValue entry) {
        return new Keyspace(tree.overwrite(path, entry));
    }

    /** Returns the entries of a key range in ascending key order. Finding and counting them takes logarithmic time. */
    public Collection<KeyValue> ascending(Span span) {
        return range(span, false);
    }

    /** Returns the entries of a key range in either order. */
    Collection<KeyValue> range(Span span, boolean descending) {
        if (span.isSingle() || span.isEmpty()) {
            KeyValue found = span.isSingle() ? get(span.key()) : null;
            return found == null ? List.of() : List.of(found);
        }
        int end = span.isUnbounded() ? tree.size() : tree.rank(KeyBackingArrayAccessor.of(span.end()));
        return tree.between(tree.rank(KeyBackingArrayAccessor.of(span.key())), end, descending);
    }

    /** Returns the keyspace that results from applying an event. */
    public Keyspace after(Event event) {
        KeyValue entry = event.entry();
        return new Keyspace(tree.with(KeyBackingArrayAccessor.of(entry.key()), event.isDeletion() ? null : entry));
    }

    /** Returns the keyspace that results from applying those events that are in the key range. */
    Keyspace after(List<Event> events, Span span) {
        Keyspace keys = this;
        for (Event event : events) {
            keys = span.contains(event.entry().key()) ? keys.after(event) : keys;
        }
        return keys;
    }

    /**
     * Returns a copy of this keyspace in which the given events are undone. Events whose keys are outside {@code span}
     * are ignored. Each event must still include the entry that it replaced.
     */
    Keyspace before(List<Event> events, Span span) {
        KeyTree earlier = tree;
        for (int i = events.size() - 1; i >= 0; i--) {
            ByteString key = events.get(i).entry().key();
            KeyValue previous = events.get(i).previous();
            if (span.contains(key)) {
                earlier = earlier.with(KeyBackingArrayAccessor.of(key), previous);
            }
        }
        return new Keyspace(earlier);
    }
}
