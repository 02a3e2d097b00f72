package dev.coracle.wal.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A sparse index from log indexes to positions in the segment files. It stores the position of one entry about every
 * {@link #SPACING_BYTES}, and finds other entries by scanning forward from the nearest stored position.
 *
 * <p>A later record can overwrite earlier entries. The index then drops the positions of the overwritten entries, so
 * that
 * the stored positions ascend in both file order and log order:
 *
 * <pre>
 *   file     1 2 3 4 5 6 7 | 5 6 7 8 9      the first 5, 6 and 7 were overwritten
 *   indexed  1     4       | 5       9      the position of 7 was dropped when 5 was rewritten
 * </pre>
 *
 * <p>A scan between two stored positions may still meet overwritten entries. It discards them when it reaches the
 * record
 * that replaces them.
 *
 * <p>One thread writes the log and this index, and any thread may read them.
 */
public final class EntryIndex {
    /**
     * The approximate distance in bytes between two log entries whose file positions are remembered. It limits how much
     * of a segment must be scanned to find an entry.
     */
    static final int SPACING_BYTES = 64 << 10;

    private static final int FIRST_CAPACITY = 16;

    /**
     * An immutable snapshot of the index, for concurrent readers.
     *
     * @param places the indexed positions, of which the first {@code count} are valid and are never modified
     * @param end the offset up to which records have been written to the file of the last segment
     */
    private record View(Places places, int count, @Nullable WalSegment last, long end) {
        /**
         * Returns the offset up to which readers may read a segment. The result is {@code Long.MAX_VALUE} for a
         * completed segment, and the end of the written records for the current segment. It is 0 for a new segment to
         * which nothing has been flushed yet.
         */
        long readableEnd(WalSegment segment) {
            if (last == null || segment.name().sequence() < last.name().sequence()) {
                return Long.MAX_VALUE;
            }
            return same(segment, last) ? end : 0;
        }
    }

    /**
     * Parallel arrays that hold, for each indexed entry, its log index, its file position, and the running checksum
     * before it.
     */
    private static final class Places {
        private final long[] indexes;
        private final WalSegment[] segments;
        private final long[] offsets;
        private final int[] checksums;

        /**
         * The byte position of each indexed entry, counted across all segments from an arbitrary origin. The difference
         * between two values is the size of the log between those entries.
         */
        private final long[] positions;

        Places(int capacity) {
            indexes = new long[capacity];
            segments = new WalSegment[capacity];
            offsets = new long[capacity];
            checksums = new int[capacity];
            positions = new long[capacity];
        }

        /** Returns a copy of the slots in the range [from, to). */
        Places copy(int from, int to, int capacity) {
            Places copy = new Places(capacity);
            int length = to - from;
            System.arraycopy(indexes, from, copy.indexes, 0, length);
            System.arraycopy(segments, from, copy.segments, 0, length);
            System.arraycopy(offsets, from, copy.offsets, 0, length);
            System.arraycopy(checksums, from, copy.checksums, 0, length);
            System.arraycopy(positions, from, copy.positions, 0, length);
            return copy;
        }
    }

    private volatile View view = new View(new Places(FIRST_CAPACITY), 0, null, 0);

    // The next five fields hold the file positions of two entries: the newest entry in the log, and the newest entry
    // that this sparse index contains. Both entries are always in the same segment. Only the writing thread uses these
    // fields.
    private @Nullable WalSegment segment;
    private long segmentPosition;
    private long lastOffset;
    private long placeIndex;
    private long placeOffset;

    /**
     * Records the file position of an entry. Called before the entry is written, or when it is read during a sequential
     * scan of the log.
     *
     * @param checksum the running checksum of all data before the entry
     */
    // Comparing segments by identity is safe, because it only selects a fast path.
    @SuppressWarnings("ReferenceEquality")
    public void add(long index, WalSegment where, long offset, int checksum) {
        if (where == segment && index > placeIndex && offset - placeOffset < SPACING_BYTES) {
            lastOffset = offset;
        } else {
            addPlace(index, where, offset, checksum);
        }
    }

    private void addPlace(long index, WalSegment where, long offset, int checksum) {
        if (segment == null || !same(segment, where)) {
            segmentPosition += lastOffset;
        }
        segment = where;
        lastOffset = offset;
        placeIndex = index;
        placeOffset = offset;
        View now = view;
        int kept = now.count;
        while (kept > 0 && now.places.indexes[kept - 1] >= index) {
            kept--;
        }
        // If positions of overwritten entries were dropped above, copy the arrays instead of reusing those slots.
        // Concurrent readers may still be using the slots.
        Places places = now.places;
        if (kept < now.count || kept == places.indexes.length) {
            places = places.copy(0, kept, Math.max(FIRST_CAPACITY, 2 * kept));
        }
        places.indexes[kept] = index;
        places.segments[kept] = where;
        places.offsets[kept] = offset;
        places.checksums[kept] = checksum;
        places.positions[kept] = segmentPosition + offset;
        view = new View(places, kept + 1, now.last, now.end);
    }

    /** Makes the records up to offset {@code end} of the last segment visible to readers. */
    public void flushed(WalSegment last, long end) {
        View now = view;
        view = new View(now.places, now.count, last, end);
    }

    /** Removes the positions in all segments before the given one, which are about to be deleted. */
    public void removeBefore(WalSegment first) {
        View now = view;
        int from = 0;
        while (from < now.count
                && now.places.segments[from].name().sequence() < first.name().sequence()) {
            from++;
        }
        if (from > 0) {
            int left = now.count - from;
            Places places = now.places.copy(from, now.count, Math.max(FIRST_CAPACITY, 2 * left));
            view = new View(places, left, now.last, now.end);
        }
    }

    /**
     * Returns whether the entry with the given index may still be stored in a segment file. Returns false if it
     * precedes the first entry that this index knows.
     */
    public boolean reaches(long index) {
        View now = view;
        return now.count > 0 && now.places.indexes[0] <= index;
    }

    /**
     * Returns the first index of the longest range of entries that ends at {@code high} and occupies at most about
     * {@code bytes} on disk. The result is at least {@code low}, and is {@code high} if no entry fits.
     */
    public long lowestWithin(long low, long high, long bytes) {
        View now = view;
        if (now.count == 0) {
            return high;
        }
        int from = Math.max(floor(now, high), 0);
        long limit = now.places.positions[from] - bytes;
        while (from > 0 && now.places.positions[from - 1] >= limit) {
            from--;
        }
        return Math.min(high, Math.max(low, now.places.indexes[from]));
    }

    private static boolean same(WalSegment one, WalSegment other) {
        return one.name().sequence() == other.name().sequence();
    }

    /** Returns the slot of the last indexed entry at or before the given index, or -1 if there is none. */
    private static int floor(View now, long index) {
        int found = Arrays.binarySearch(now.places.indexes, 0, now.count, index);
        return found >= 0 ? found : -found - 2;
    }

    /**
     * Reads as many entries from [low, high) as fit into {@code maxSize} bytes, but at least one. Returns an empty list
     * if the entries are no longer in the log.
     */
    public List<Entry> read(long low, long high, long maxSize) throws IOException, StorageException {
        View now = view;
        int place = floor(now, low);
        Collector collector = new Collector(low, high, maxSize);
        SegmentReader reader = null;
        while (place >= 0 && place < now.count && !collector.isFull()) {
            WalSegment here = now.places.segments[place];
            boolean isLast = place + 1 == now.count;
            boolean goesOnHere = !isLast && same(now.places.segments[place + 1], here);
            if (reader == null) {
                reader = new SegmentReader(here.file(), now.places.offsets[place], now.places.checksums[place]);
            }
            // Stop at the end of the flushed records. The next stored position may lie beyond that end, because an
            // entry's position is added to this index before the entry is written.
            long end = now.readableEnd(here);
            if (goesOnHere) {
                end = Math.min(end, now.places.offsets[place + 1]);
            }
            readUpTo(here, reader, end, collector);
            collector.take(isLast ? Long.MAX_VALUE : now.places.indexes[place + 1]);
            reader = goesOnHere ? reader : null;
            place++;
        }
        return collector.found;
    }

    private static void readUpTo(WalSegment here, SegmentReader reader, long end, Collector collector)
            throws IOException, StorageException {
        while (reader.end() < end) {
            SegmentReader.Outcome outcome = reader.next();
            if (outcome == SegmentReader.Outcome.END && end == Long.MAX_VALUE) {
                return;
            }
            if (outcome != SegmentReader.Outcome.RECORD) {
                throw StorageExceptionFactory.corrupt(
                        here.path(), reader.end(), "a record that was written", reader.damage());
            }
            if (reader.type() == RecordType.ENTRY.number() && reader.hasData()) {
                try {
                    collector.add(reader);
                } catch (CodecException e) {
                    throw StorageExceptionFactory.corrupt(
                            here.path(), reader.offset(), "an entry", String.valueOf(e.getMessage()));
                }
            }
        }
    }

    /** Collects the result of a read from the scanned records. */
    private static final class Collector {
        private final long high;
        private final long maxSize;
        private final List<Entry> found = new ArrayList<>();

        /**
         * The entries read since the scan last passed an indexed file position. Entries that a later record has
         * overwritten are removed.
         */
        private final List<Entry> current = new ArrayList<>();

        private long next;
        private long size;
        private boolean full;

        Collector(long low, long high, long maxSize) {
            this.next = low;
            this.high = high;
            this.maxSize = maxSize;
        }

        boolean isFull() {
            return full || next >= high;
        }

        /**
         * Processes the entry in the reader's current record. Drops the entries that it overwrites, and keeps it if its
         * index was requested.
         */
        void add(SegmentReader reader) throws CodecException {
            long index = reader.entryHead().index();
            while (!current.isEmpty() && current.get(current.size() - 1).index() >= index) {
                current.remove(current.size() - 1);
            }
            if (index >= next && index < high) {
                current.add(reader.entry());
            }
        }

        /**
         * Adds the scanned entries with indexes below {@code border} to the result, as far as they were requested and
         * fit. The caller guarantees that no later record overwrites these entries.
         */
        void take(long border) {
            for (Entry entry : current) {
                if (isFull() || entry.index() >= border) {
                    break;
                }
                if (entry.index() == next) {
                    if (!found.isEmpty() && size + entry.encodedSize() > maxSize) {
                        full = true;
                        break;
                    }
                    found.add(entry);
                    size += entry.encodedSize();
                    next++;
                }
            }
            current.clear();
        }
    }
}
