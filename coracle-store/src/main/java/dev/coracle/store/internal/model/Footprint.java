package dev.coracle.store.internal.model;

import dev.coracle.Heap;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An estimate of what a part of the state takes on a heap of any kind. Unlike the charges against the store's limits, it is no
 * rule of {@code apply} and in no snapshot, so it may change with the classes. {@code FootprintTest} measures them.
 *
 * @param narrow the bytes with compressed references
 * @param wide the bytes without
 * @param padding what large arrays waste on top of that in regions of {@link #REGION_BYTES}. Larger regions waste less.
 */
public record Footprint(long narrow, long wide, long padding) {
    public static final Footprint NONE = objects(0, 0);

    /** A lease with its boxed id, its node and its set of keys, and its note in the member's timer. */
    public static final Footprint LEASE = objects(312, 408);

    private static final long REGION_BYTES = 1 << 20;
    private static final int ARRAY_HEADER_BYTES = 16;

    /** A node of a lease's set of keys. */
    private static final Footprint LEASE_NODE = objects(40, 56);

    /** An entry's share of a {@link KeyTree} whose nodes are as empty as they can be. */
    private static final Footprint PLACE = objects(28, 38);

    /** A node of a {@link KeyTree} with {@link #USUAL_ITEMS}, without its keys and their hints. */
    private static final Footprint NODE = objects(160, 272);

    /** Those arrays, which a node shares with its earlier version unless keys come or go. */
    private static final Footprint NODE_KEYS = objects(352, 448);

    private static final int USUAL_ITEMS = 24;

    private static final Footprint KEY_VALUE = objects(56, 64);
    private static final Footprint BYTE_STRING = objects(24, 24);

    /** An event, with its places in its revision and in an {@link EventIndex}. */
    private static final Footprint EVENT = objects(36, 56);

    /** A revision with its place in the history. Few have a list of events, or a {@link Keyspace}. */
    private static final Footprint REVISION = objects(72, 96);

    private static Footprint objects(long narrow, long wide) {
        return new Footprint(narrow, wide, 0);
    }

    /** The bytes on a certain heap. */
    public long on(Heap heap) {
        return (heap.compressedReferences() ? narrow : wide) + (heap.regionBytes() == 0 ? 0 : padding);
    }

    /** The bytes on the heap where they are most. */
    public long atMost() {
        return wide + padding;
    }

    public Footprint plus(Footprint other) {
        return new Footprint(narrow + other.narrow, wide + other.wide, padding + other.padding);
    }

    public Footprint minus(Footprint other) {
        return new Footprint(narrow - other.narrow, wide - other.wide, padding - other.padding);
    }

    Footprint times(long count) {
        return new Footprint(narrow * count, wide * count, padding * count);
    }

    /** One of the newest keys, or nothing for null. */
    static Footprint ofEntry(@Nullable KeyValue entry) {
        return entry == null ? NONE : ofEntry(entry.key().size(), entry.value().size(), entry.lease() != 0);
    }

    /** A key with its value, and its places in the tree and in its lease. */
    public static Footprint ofEntry(int keyBytes, int valueBytes, boolean leased) {
        return PLACE.plus(leased ? LEASE_NODE : NONE)
                .plus(KEY_VALUE)
                .plus(ofBytes(keyBytes))
                .plus(ofBytes(valueBytes));
    }

    /**
     * What a revision adds to the history: its events, the entries that they replace, and the paths to them in the tree of the
     * revision before. The paths count although few revisions have a tree, since readers can bring that many nodes back.
     *
     * @param keysBefore the size of that tree
     */
    static Footprint ofRevision(List<Event> events, int keysBefore) {
        Footprint sum = REVISION.plus(ofPaths(events, keysBefore));
        for (Event event : events) {
            sum = sum.plus(ofEvent(event));
            KeyValue previous = event.previous();
            if (previous != null) {
                sum = sum.plus(KEY_VALUE).plus(ofBytes(previous.value().size()));
            }
        }
        return sum;
    }

    /** An event without its previous entry. The versions of a key share its bytes, which its deletion takes over. */
    static Footprint ofEvent(Event event) {
        return event.isDeletion()
                ? EVENT.plus(KEY_VALUE).plus(ofBytes(event.entry().key().size()))
                : EVENT;
    }

    private static Footprint ofBytes(int length) {
        long array = (ARRAY_HEADER_BYTES + length + 7L) & -8;
        // No array crosses the border of a region, unless it has all the regions that it touches to itself.
        long padded = array > REGION_BYTES
                ? (array + REGION_BYTES - 1) & -REGION_BYTES
                : REGION_BYTES / (REGION_BYTES / array);
        return BYTE_STRING.plus(new Footprint(array, array, padded - array));
    }

    /** The events between two trees share the nodes that they copy. */
    private static Footprint ofPaths(List<Event> events, int keys) {
        long sharing = Math.max(events.size(), History.EVENTS_PER_DERIVED_TREE);
        long nodes = 1;
        for (int level = keys / USUAL_ITEMS; level > 0; level /= USUAL_ITEMS) {
            nodes += Math.min(level + 1, sharing);
        }
        long comeOrGo = 0;
        for (Event event : events) {
            comeOrGo += event.isDeletion() || event.previous() == null ? 1 : 0;
        }
        Footprint all = NODE.times(nodes * events.size()).plus(NODE_KEYS.times(nodes * comeOrGo));
        return objects(all.narrow / sharing, all.wide / sharing);
    }
}
