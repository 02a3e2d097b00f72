package dev.coracle.testkit.internal.check;

import dev.coracle.sim.SimDisk;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads a member's log as it would be found after a power cut that loses all unsynced writes. This class has its own
 * parser, so that a bug in Coracle's log reader cannot mislead the checks. The log files use etcd's WAL format: a
 * sequence of records, each preceded by its length. A record has a type, a checksum and data.
 */
public final class DurableLog {
    /** Receives each log entry that has become durable. */
    public interface Listener {
        void onEntry(long index, long term, long previousTerm, long hash);

        /**
         * Reports a log segment that does not begin with a record of the member's term and vote. Every segment needs
         * that record, or the member would forget its term and vote once the earlier segments are deleted.
         */
        default void onSegmentWithoutState(String segment) {}
    }

    private static final int LENGTH_BYTES = 8;
    private static final long LENGTH_MASK = (1L << 56) - 1;
    private static final int ENTRY = 2;

    /** How many records form the header of a log segment: a checksum, the metadata and Raft's hard state. */
    private static final int HEAD_RECORDS = 3;

    private static final int STATE = 3;
    private static final int SNAPSHOT = 5;
    private static final int CHUNK_BYTES = 2_048;
    private static final String SUFFIX = ".wal";
    private static final int MARK_SECTOR_BYTES = 512;
    private static final int MARK_GENERATION = 8;

    private final SimDisk disk;
    private final Path directory;
    private final Listener listener;
    private final CRC32C checksum = new CRC32C();

    /**
     * The disk's crash count when this {@code DurableLog} was created. If the count rises, this object stops reading:
     * after a crash, the log may end in a torn write until the restarted member repairs the log.
     */
    private final int crashes;

    private long seenChanges = -1;
    private String segment = "";
    private int offset;
    private int recordsInSegment;

    /** The term of each entry, by log index. Valid for {@code baseIndex < index <= lastIndex}. */
    private long[] terms = new long[256];

    /** The log indexes of the entries that are configuration changes. */
    private final BitSet changes = new BitSet();

    private long baseIndex = -1;

    /** The term of the snapshot at {@link #baseIndex}; 0 if this log does not begin with a snapshot. */
    private long baseTerm;

    private long lastIndex = -1;
    private long term;
    private long vote;
    private long commit;
    private long snapshotIndex;

    public DurableLog(SimDisk disk, Path directory, Listener listener) {
        this.disk = disk;
        this.crashes = disk.crashes();
        this.directory = directory;
        this.listener = listener;
    }

    SimDisk disk() {
        return disk;
    }

    /** Returns the index just before the first entry in this log; 0 if the log is complete from its beginning. */
    long baseIndex() {
        return Math.max(0, baseIndex);
    }

    long lastIndex() {
        return Math.max(0, lastIndex);
    }

    /** Returns the term of the entry at an index, or 0 if the log does not contain that index. */
    long term(long index) {
        return index > baseIndex && index <= lastIndex ? terms[(int) index] : 0;
    }

    /**
     * Tells whether this log begins with a snapshot that conflicts with an entry in the log {@code earlier}. A snapshot
     * and an entry conflict if they have the same index but different terms.
     */
    boolean contradicts(DurableLog earlier) {
        return baseTerm != 0 && earlier.term(baseIndex) != 0 && earlier.term(baseIndex) != baseTerm;
    }

    long currentTerm() {
        return term;
    }

    long vote() {
        return vote;
    }

    long commit() {
        return commit;
    }

    long snapshotIndex() {
        return snapshotIndex;
    }

    /** Tells whether the log has an entry with this index and term, or has already compacted that index. */
    boolean holds(long index, long ofTerm) {
        return index <= baseIndex || term(index) == ofTerm;
    }

    /** Returns how many entries after the given log index are configuration changes. */
    int changesAfter(long index) {
        long from = Math.max(index, baseIndex) + 1;
        return from > lastIndex
                ? 0
                : changes.get((int) from, (int) lastIndex + 1).cardinality();
    }

    /** Returns the name of the segment in which the log ends, or the empty string if there is no segment. */
    public String lastSegment() {
        return segment;
    }

    /** Returns the byte offset just after the last durable record, within the log's last segment file. */
    public int end() {
        return offset;
    }

    /**
     * Tells whether the member closed its log cleanly and has appended nothing since. Only then can the member tell
     * damage at the end of the log from a torn write.
     */
    public boolean isMarkedAsClosed() {
        byte[] marks = disk.durableBytes(
                directory.resolveSibling(directory.getFileName() + ".synced"), 0, 2 * MARK_SECTOR_BYTES);
        if (marks == null || marks.length < 2 * MARK_SECTOR_BYTES) {
            return false;
        }
        ByteBuffer in = ByteBuffer.wrap(marks).order(ByteOrder.LITTLE_ENDIAN);
        int newest =
                in.getLong(MARK_GENERATION) > in.getLong(MARK_SECTOR_BYTES + MARK_GENERATION) ? 0 : MARK_SECTOR_BYTES;
        String name = String.format(Locale.ROOT, "%016x-%016x.wal", in.getLong(newest + 16), in.getLong(newest + 24));
        return name.equals(segment) && in.getLong(newest + 32) == offset && in.getInt(newest + 60) == 1;
    }

    /**
     * Reads the log records that have become durable since the previous {@code refresh}. Does nothing if the disk has
     * crashed since this object was created.
     */
    public void refresh() {
        if (disk.durableChanges() == seenChanges || disk.crashes() != crashes) {
            return;
        }
        seenChanges = disk.durableChanges();
        List<String> names = disk.durableNames(directory);
        for (int i = 0; i < names.size(); i++) {
            String name = names.get(i);
            if (!name.endsWith(SUFFIX) || name.compareTo(segment) < 0) {
                continue;
            }
            if (!name.equals(segment)) {
                segment = name;
                offset = 0;
                recordsInSegment = 0;
            }
            readSegment();
        }
    }

    private void readSegment() {
        int chunk = CHUNK_BYTES;
        while (true) {
            byte[] bytes = disk.durableBytes(directory.resolve(segment), offset, chunk);
            if (bytes == null) {
                return;
            }
            ByteBuffer in = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
            long needed = LENGTH_BYTES;
            while (in.remaining() >= LENGTH_BYTES) {
                long length = in.getLong(in.position());
                long size = length & LENGTH_MASK;
                long padding = length < 0 ? length >>> 56 & 7 : 0;
                needed = LENGTH_BYTES + size + padding;
                if (length == 0 || needed > in.remaining()) {
                    break;
                }
                int start = in.position() + LENGTH_BYTES;
                readRecord(new Fields(bytes, start, start + (int) size));
                in.position(start + (int) (size + padding));
                needed = LENGTH_BYTES;
            }
            offset += in.position();
            if (in.remaining() >= needed || bytes.length < chunk || needed > Integer.MAX_VALUE) {
                return;
            }
            chunk = Math.max(CHUNK_BYTES, (int) needed);
        }
    }

    private void readRecord(Fields record) {
        long type = 0;
        @Nullable Fields data = null;
        while (record.next()) {
            if (record.number == 1) {
                type = record.value;
            } else if (record.number == 3) {
                data = record.message();
            }
        }
        recordsInSegment++;
        if (recordsInSegment == HEAD_RECORDS && type != STATE && term > 0) {
            listener.onSegmentWithoutState(segment);
        }
        if (data == null) {
            return;
        }
        if (type == ENTRY) {
            readEntry(data);
        } else if (type == STATE) {
            long[] fields = numbers(data, 4);
            term = fields[1];
            vote = fields[2];
            commit = fields[3];
        } else if (type == SNAPSHOT) {
            long[] fields = numbers(data, 3);
            onSnapshot(fields[1], fields[2]);
        }
    }

    private void readEntry(Fields data) {
        checksum.reset();
        checksum.update(data.bytes, data.at, data.end - data.at);
        long[] fields = numbers(data, 4);
        long entryTerm = fields[2];
        long index = fields[3];
        if (lastIndex < 0 || index > lastIndex + 1 || index <= baseIndex) {
            // The entry's index does not follow on from the entries read so far, so treat the entry as the start of the
            // log. This happens if older segments were deleted, or if the snapshot that preceded the entry is gone.
            baseIndex = index - 1;
            baseTerm = 0;
            lastIndex = index - 1;
        }
        if (index >= terms.length) {
            terms = Arrays.copyOf(terms, (int) Math.max(index + 1, terms.length * 2L));
        }
        terms[(int) index] = entryTerm;
        changes.set((int) index, fields[1] != 0);
        lastIndex = index;
        listener.onEntry(index, entryTerm, term(index - 1), checksum.getValue());
    }

    private void onSnapshot(long index, long snapshotTerm) {
        snapshotIndex = Math.max(snapshotIndex, index);
        if (index > lastIndex || (index > baseIndex && terms[(int) index] != snapshotTerm)) {
            baseIndex = index;
            baseTerm = snapshotTerm;
            lastIndex = index;
            if (index >= terms.length) {
                terms = Arrays.copyOf(terms, (int) Math.max(index + 1, terms.length * 2L));
            }
        }
    }

    private static long[] numbers(Fields message, int count) {
        long[] numbers = new long[count];
        while (message.next()) {
            if (message.isNumber && message.number < count) {
                numbers[message.number] = message.value;
            }
        }
        return numbers;
    }

    /** A cursor over the fields of a protobuf message. */
    private static final class Fields {
        private final byte[] bytes;
        private int at;
        private final int end;
        private int number;
        private boolean isNumber;
        private long value;
        private int from;

        Fields(byte[] bytes, int from, int end) {
            this.bytes = bytes;
            this.at = from;
            this.end = end;
        }

        /**
         * Moves to the next field of the protobuf message, and returns false if there is none. Handles only varint and
         * length-delimited fields, because log records contain no other kinds.
         */
        boolean next() {
            if (at >= end) {
                return false;
            }
            int tag = (int) varint();
            number = tag >>> 3;
            isNumber = (tag & 7) == 0;
            value = varint();
            if (!isNumber) {
                from = at;
                at += (int) value;
            }
            return true;
        }

        Fields message() {
            return new Fields(bytes, from, at);
        }

        private long varint() {
            long result = 0;
            for (int shift = 0; shift < 64; shift += 7) {
                byte next = bytes[at++];
                result |= (long) (next & 0x7f) << shift;
                if (next >= 0) {
                    break;
                }
            }
            return result;
        }
    }
}
