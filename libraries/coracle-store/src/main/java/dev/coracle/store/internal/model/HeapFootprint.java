package dev.coracle.store.internal.model;

import dev.coracle.Heap;
import dev.coracle.store.Event;
import dev.coracle.store.KeyValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An estimate of the heap usage of a part of the store's state, for any JVM configuration. The estimate may change
 * between versions, because it neither affects the result of a command nor is stored in snapshots.
 * {@code FootprintTest} compares the estimates with measurements.
 *
 * @param narrow the size in bytes with compressed references
 * @param wide the size in bytes without compressed references
 * @param padding the extra bytes that large arrays waste in heap regions of {@link #REGION_BYTES}; larger regions waste
 *     less
 */
public record HeapFootprint(long narrow, long wide, long padding) {
    public static final HeapFootprint NONE = objects(0, 0);

    /** The size of a lease, including its boxed ID, its map node, its key set and its timer. */
    public static final HeapFootprint LEASE = objects(312, 408);

    private static final int REGION_BYTES = 1 << 20;
    private static final int ARRAY_HEADER_BYTES = 16;

    /** The size of one node in a lease's key set. */
    private static final HeapFootprint LEASE_NODE = objects(40, 56);

    /**
     * The heap usage of a {@link KeyTree}'s nodes, per entry. The estimate assumes the worst case, in which every node
     * has the minimum number of entries.
     */
    private static final HeapFootprint PLACE = objects(28, 38);

    /**
     * The size of a {@link KeyTree} node with {@link #USUAL_ITEMS} items, excluding its arrays of keys and search
     * hints.
     */
    private static final HeapFootprint NODE = objects(160, 272);

    /**
     * The size of a tree node's arrays of keys and search hints. Successive versions of a node share these arrays
     * unless keys are added or removed.
     */
    private static final HeapFootprint NODE_KEYS = objects(352, 448);

    private static final int USUAL_ITEMS = 24;

    private static final HeapFootprint KEY_VALUE = objects(56, 64);
    private static final int BYTE_STRING_BYTES = 24;

    /** The size of a current entry, excluding its key and value. */
    private static final HeapFootprint ENTRY = PLACE.plus(KEY_VALUE);

    private static final HeapFootprint LEASED_ENTRY = ENTRY.plus(LEASE_NODE);

    /** The size of an event, including the references to it from its revision and a {@link WatchEventIndex}. */
    private static final HeapFootprint EVENT = objects(36, 56);

    /**
     * The fixed heap usage of one revision in the history. It excludes the list of events and the {@link Keyspace},
     * because most revisions store neither.
     */
    private static final HeapFootprint REVISION = objects(72, 96);

    private static HeapFootprint objects(long narrow, long wide) {
        return new HeapFootprint(narrow, wide, 0);
    }

    /** Returns the size in bytes on the given heap. */
    public long on(Heap heap) {
        return (heap.compressedReferences() ? narrow : wide) + (heap.regionBytes() == 0 ? 0 : padding);
    }

    /**
     * Returns an upper bound for this size in bytes. It assumes uncompressed references, and a garbage collector that
     * wastes space in heap regions.
     */
    public long atMost() {
        return wide + padding;
    }

    public HeapFootprint plus(HeapFootprint other) {
        return new HeapFootprint(narrow + other.narrow, wide + other.wide, padding + other.padding);
    }

    public HeapFootprint minus(HeapFootprint other) {
        return new HeapFootprint(narrow - other.narrow, wide - other.wide, padding - other.padding);
    }

    HeapFootprint times(long count) {
        return new HeapFootprint(narrow * count, wide * count, padding * count);
    }

    /**
     * Returns the heap usage of a key-value entry that is currently in the store, or {@link #NONE} if the entry is
     * null.
     */
    static HeapFootprint ofEntry(@Nullable KeyValue entry) {
        return entry == null ? NONE : ofEntry(entry.key().size(), entry.value().size(), entry.lease() != 0);
    }

    /**
     * Returns the heap usage of a key-value entry. This includes the entry's share of the key tree's nodes. If the key
     * is attached to a lease, it also includes the key's node in the lease's set of keys.
     */
    public static HeapFootprint ofEntry(int keyBytes, int valueBytes, boolean leased) {
        HeapFootprint fixed = leased ? LEASED_ENTRY : ENTRY;
        long bytes = sizeOf(keyBytes) + sizeOf(valueBytes);
        return new HeapFootprint(fixed.narrow + bytes, fixed.wide + bytes, paddingOf(keyBytes) + paddingOf(valueBytes));
    }

    /**
     * Returns the heap usage that a revision adds to the history. This includes the revision's events, the old values
     * that the events replace, and the nodes of the key tree that the events replace. Most revisions do not retain
     * their version of the tree. The nodes are counted anyway, because reading an old revision can rebuild them.
     *
     * @param keysBefore the number of keys before the revision
     */
    static HeapFootprint ofRevision(List<Event> events, int keysBefore) {
        long entries = 0;
        long bytes = 0;
        long padding = 0;
        long comeOrGo = 0;
        for (int i = 0; i < events.size(); i++) {
            Event event = events.get(i);
            KeyValue previous = event.previous();
            if (event.isDeletion()) {
                entries++;
                bytes += sizeOf(event.entry().key().size());
                padding += paddingOf(event.entry().key().size());
            }
            if (previous != null) {
                entries++;
                bytes += sizeOf(previous.value().size());
                padding += paddingOf(previous.value().size());
            }
            comeOrGo += event.isDeletion() || previous == null ? 1 : 0;
        }
        return ofPaths(events.size(), comeOrGo, keysBefore)
                .plus(REVISION)
                .plus(EVENT.times(events.size()))
                .plus(KEY_VALUE.times(entries))
                .plus(new HeapFootprint(bytes, bytes, padding));
    }

    /**
     * Returns the heap usage of an event, excluding the old value that the event replaces. The key's bytes are counted
     * only for a deletion. For any other event, they are shared with the entry that is still in the store.
     */
    static HeapFootprint ofEvent(Event event) {
        int length = event.entry().key().size();
        return event.isDeletion()
                ? EVENT.plus(KEY_VALUE).plus(new HeapFootprint(sizeOf(length), sizeOf(length), paddingOf(length)))
                : EVENT;
    }

    /** Returns the size of a {@code ByteString} of the given length. */
    private static long sizeOf(int length) {
        return BYTE_STRING_BYTES + ((ARRAY_HEADER_BYTES + length + 7L) & -8);
    }

    /**
     * Estimates the space that the array of a {@code ByteString} wastes with a region-based garbage collector. A small
     * array cannot span two regions, and a large array occupies whole regions.
     */
    private static long paddingOf(int length) {
        long array = sizeOf(length) - BYTE_STRING_BYTES;
        long padded = array > REGION_BYTES
                ? (array + REGION_BYTES - 1) & -REGION_BYTES
                : REGION_BYTES / (REGION_BYTES / (int) array);
        return padded - array;
    }

    /**
     * Returns the heap usage of the nodes that the immutable key tree copies when the events are applied. The history
     * keeps a version of the tree only every few events. Of the copies that those events make of one node, only the
     * last stays on the heap, so its size is divided among them.
     *
     * @param comeOrGo the number of events that add or remove a key
     */
    private static HeapFootprint ofPaths(int events, long comeOrGo, int keys) {
        long sharing = Math.max(events, RevisionHistory.EVENTS_PER_DERIVED_TREE);
        long nodes = 1;
        for (int level = keys / USUAL_ITEMS; level > 0; level /= USUAL_ITEMS) {
            nodes += Math.min(level + 1, sharing);
        }
        HeapFootprint all = NODE.times(nodes * events).plus(NODE_KEYS.times(nodes * comeOrGo));
        return objects(all.narrow / sharing, all.wide / sharing);
    }
}
