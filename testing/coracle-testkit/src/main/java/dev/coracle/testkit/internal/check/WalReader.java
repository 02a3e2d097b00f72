package dev.coracle.testkit.internal.check;

import dev.coracle.sim.SimDisk;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Reads the durable records of a log in etcd's WAL format: a sequence of records, each preceded by its length. A record has a type, a
 * checksum and data. This is the testkit's own parser, so that a bug in Coracle's cannot mislead the checks.
 */
public final class WalReader {
    /** Receives each record that has become durable. */
    interface Records {
        default void onEntry(ProtobufFieldCursor entry) {}

        default void onState(long term, long vote, long commit) {}

        default void onSnapshot(long index, long term) {}

        /** Reports a segment whose header lacks the hard state. */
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
    private final Records records;

    /**
     * The disk's crash count when this reader was created. If the count rises, this object stops reading:
     * after a crash, the log may end in a torn write until the restarted member repairs the log.
     */
    private final int crashes;

    private long seenChanges = -1;
    private String segment = "";
    private int offset;
    private int recordsInSegment;

    WalReader(SimDisk disk, Path directory, Records records) {
        this.disk = disk;
        this.crashes = disk.crashes();
        this.directory = directory;
        this.records = records;
    }

    /** Returns a reader that has already read the whole log, and is positioned at its end. */
    public static WalReader atEnd(SimDisk disk, Path directory) {
        WalReader reader = new WalReader(disk, directory, new Records() {});
        reader.refresh();
        return reader;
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
    void refresh() {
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
                readRecord(new ProtobufFieldCursor(bytes, start, start + (int) size));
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

    private void readRecord(ProtobufFieldCursor record) {
        long type = 0;
        @Nullable ProtobufFieldCursor data = null;
        while (record.next()) {
            if (record.number == 1) {
                type = record.value;
            } else if (record.number == 3) {
                data = record.message();
            }
        }
        recordsInSegment++;
        if (recordsInSegment == HEAD_RECORDS && type != STATE) {
            records.onSegmentWithoutState(segment);
        }
        if (data == null) {
            return;
        }
        if (type == ENTRY) {
            records.onEntry(data);
        } else if (type == STATE) {
            long[] fields = data.numbers(4);
            records.onState(fields[1], fields[2], fields[3]);
        } else if (type == SNAPSHOT) {
            long[] fields = data.numbers(3);
            records.onSnapshot(fields[1], fields[2]);
        }
    }
}
