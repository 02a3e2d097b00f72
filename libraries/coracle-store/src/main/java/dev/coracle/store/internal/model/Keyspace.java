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
    private final KeyTreeVersion version;

    private Keyspace(KeyTree tree) {
        this(new KeyTreeVersion(tree));
    }

    private Keyspace(KeyTreeVersion version) {
        this.version = version;
    }

    public int size() {
        return version.size();
    }

    public @Nullable KeyValue get(ByteString key) {
        return version.get(KeyBackingArrayAccessor.of(key));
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
        KeyTree tree = version.tree();
        int end = span.isUnbounded() ? tree.size() : tree.rank(KeyBackingArrayAccessor.of(span.end()));
        return tree.between(tree.rank(KeyBackingArrayAccessor.of(span.key())), end, descending);
    }

    /** Returns the keyspace that results from applying an event. Its previous entry, if any, must be this keyspace's. */
    public Keyspace after(Event event) {
        KeyValue entry = event.entry();
        if (event.previous() != null && !event.isDeletion()) {
            return new Keyspace(version.overwrite(event.previous(), entry));
        }
        byte[] key = KeyBackingArrayAccessor.of(entry.key());
        return new Keyspace(version.tree().with(key, event.isDeletion() ? null : entry));
    }

    /**
     * Ensures that this keyspace retains no entries but its own. Otherwise, it may retain those of the overwrites that
     * directly precede and follow it.
     */
    void releaseOtherVersions() {
        var unused = version.tree();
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
        KeyTree earlier = version.tree();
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
