package dev.coracle.wal.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.node.DiskFile;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.wal.record.RunningChecksum;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of one segment file in order, and verifies their chained checksums. It reports a damaged record,
 * but leaves it to the caller to decide whether that is a torn write or corruption.
 */
public final class SegmentReader {
    /** The result of trying to read the next record. */
    public enum Outcome {
        /** A valid record was read, and is available through the accessors. */
        RECORD,
        /** There are no more records: the next length is zero, or the file ends. */
        END,
        /** The next record is incomplete or invalid, as described by {@link #damage}. */
        DAMAGE
    }

    /** Accesses a byte array as little-endian 64-bit values. */
    static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    public static final int LENGTH_BYTES = Long.BYTES;
    private static final long LENGTH_MASK = (1L << 56) - 1;
    private static final int PADDING_SHIFT = 56;
    private static final int PADDING_MASK = 7;
    private static final int ALIGNMENT = 8;
    private static final int WINDOW_BYTES = 256 << 10;

    /** The size of the shortest possible record, which has only a type and a checksum. */
    private static final int SMALLEST_RECORD = 4;

    /**
     * The size of a typical record's header: its length, its type field, and the protobuf tag of its checksum field.
     */
    private static final int HEAD_BYTES = LENGTH_BYTES + 3;

    private static final byte TYPE_TAG = 1 << 3;
    private static final byte CHECKSUM_TAG = 2 << 3;
    private static final byte[] ZEROS = new byte[WINDOW_BYTES];

    private static final int TYPE_FIELD = 1;
    private static final int CHECKSUM_FIELD = 2;
    private static final int DATA_FIELD = 3;

    private final DiskFile file;
    private final long size;
    private final RunningChecksum running = new RunningChecksum();

    private final EntryHeaderParser entryHead = new EntryHeaderParser();

    private byte[] window;
    private long windowStart;
    private int windowLength;

    private long next;
    private String damage = "";

    // The following fields describe the current record. Its data is in the read buffer, "window", starting at dataAt.
    // If the record has no data, dataLength is -1.
    private long offset;
    private long end;
    private long type;
    private int checksum;
    private int dataAt;
    private int dataLength;

    /** Creates a reader at the start of a segment, given the running checksum at that point. */
    public SegmentReader(DiskFile file, int checksum) throws IOException {
        this(file, 0, checksum);
    }

    /**
     * Creates a reader that starts at the record at {@code offset}. {@code checksum} is the running checksum of all
     * earlier data.
     */
    public SegmentReader(DiskFile file, long offset, int checksum) throws IOException {
        this.file = file;
        this.size = file.size();
        this.window = new byte[(int) Math.min(WINDOW_BYTES, size)];
        this.next = offset;
        this.running.start(checksum);
    }

    /** Advances to the next record. If there is no valid record, the position does not change. */
    public Outcome next() throws IOException {
        if (next == size) {
            damage = "the file ends";
            return Outcome.END;
        }
        if (size - next < LENGTH_BYTES) {
            damage = "a length of " + LENGTH_BYTES + " bytes does not fit the " + (size - next) + " left";
            return Outcome.DAMAGE;
        }
        load(next, LENGTH_BYTES);
        long length = littleEndian(next);
        if (length == 0) {
            damage = "a length of zero";
            return Outcome.END;
        }
        if (!parse(next, length)) {
            return Outcome.DAMAGE;
        }
        if (type == RecordType.CHECKSUM.number()) {
            // A checksum record is not itself covered by the running checksum.
            next = end;
            return Outcome.RECORD;
        }
        int before = running.value();
        if (dataLength > 0) {
            running.update(window, dataAt, dataLength);
        }
        if (running.value() != checksum) {
            damage = "checksum " + hex(checksum) + " instead of " + hex(running.value());
            running.start(before);
            return Outcome.DAMAGE;
        }
        next = end;
        return Outcome.RECORD;
    }

    /** Returns the reason why the last call of {@link #next} found no record. */
    String damage() {
        return damage;
    }

    /** Returns the file offset of the current record. */
    long offset() {
        return offset;
    }

    /** Returns the current record's type number. */
    public long type() {
        return type;
    }

    /** Returns the checksum stored in the current record. */
    public int checksum() {
        return checksum;
    }

    /** Returns a copy of the current record's data, or null if it has none. */
    @Nullable
    public Bytes data() {
        return dataLength < 0 ? null : Bytes.of(Arrays.copyOfRange(window, dataAt, dataAt + dataLength));
    }

    boolean hasData() {
        return dataLength >= 0;
    }

    /**
     * Parses the header of the entry in the current record. The object is reused by the next call.
     *
     * @throws CodecException if the record's data is not a valid entry
     */
    EntryHeaderParser entryHead() throws CodecException {
        entryHead.read(window, dataAt, dataAt + Math.max(dataLength, 0));
        return entryHead;
    }

    /** Decodes the entry in the current record. */
    Entry entry() throws CodecException {
        return EtcdCodec.INSTANCE.entries().decode(window, dataAt, Math.max(dataLength, 0));
    }

    /** Returns the offset at which the last valid record ends. */
    public long end() {
        return next;
    }

    /** Returns the running checksum of all data up to the end of the last valid record. */
    int running() {
        return running.value();
    }

    /** Sets the running checksum to {@code value}, which was read from a checksum record. */
    void startChain(int value) {
        running.start(value);
    }

    /**
     * Returns the offset at which the file's content ends: after the last record read or the last non-zero byte,
     * whichever is later.
     */
    long contentEnd() throws IOException {
        long contentEnd = next;
        for (long position = next; position < size; ) {
            int length = (int) Math.min(WINDOW_BYTES, size - position);
            load(position, length);
            int from = (int) (position - windowStart);
            int at = from + length;
            if (!Arrays.equals(window, from, at, ZEROS, 0, length)) {
                while (window[at - 1] == 0) {
                    at--;
                }
                contentEnd = windowStart + at;
            }
            position += length;
        }
        return contentEnd;
    }

    /**
     * Searches a damaged part of the file for intact records. It looks at each 8-byte-aligned offset from {@code from}
     * on for two consecutive records, where the second record's checksum continues the first's. Random bytes are very
     * unlikely to pass that test.
     *
     * @return the offset of the first of the two records, or -1 if there is no such pair
     */
    long findProvenRecord(long from, long to) throws IOException {
        long position = from;
        while (to - position > HEAD_BYTES) {
            load(position, HEAD_BYTES);
            // Skip ahead to the next offset that looks like a record header. Such offsets are rare, so the search
            // spends most of its time in the inner loop below.
            int first = (int) (position - windowStart);
            int last = (int) Math.min(windowLength, to - windowStart) - HEAD_BYTES;
            int at = first;
            while (at <= last && !isHead(at)) {
                at += ALIGNMENT;
            }
            position += at - first;
            if (at <= last) {
                if (provesTheNext(position, to)) {
                    return position;
                }
                position += ALIGNMENT;
            }
        }
        return -1;
    }

    /**
     * Resumes reading after a damaged part of the file, at the second of the two intact records that
     * {@link #findProvenRecord} found.
     */
    void goBehindProven(long position) throws IOException {
        Check.that(parse(position), "no record at offset %d", position);
        next = end;
        running.start(checksum);
    }

    /** Checks whether the read buffer contains what looks like a record header at offset {@code at}. */
    private boolean isHead(int at) {
        return window[at + LENGTH_BYTES] == TYPE_TAG
                && window[at + LENGTH_BYTES + 2] == CHECKSUM_TAG
                && RecordType.of(window[at + LENGTH_BYTES + 1]) != null
                && isLength((long) LONGS.get(window, at), true);
    }

    private boolean provesTheNext(long position, long to) throws IOException {
        long length = littleEndian(position);
        long bytes = length & LENGTH_MASK;
        long second = position + LENGTH_BYTES + bytes + (-bytes & PADDING_MASK);
        if (bytes > to - position || to - second <= HEAD_BYTES) {
            return false;
        }
        load(second, HEAD_BYTES);
        if (!isHead((int) (second - windowStart)) || !parse(position)) {
            return false;
        }
        RunningChecksum chain = new RunningChecksum();
        chain.start(checksum);
        if (!parse(second)) {
            return false;
        }
        if (dataLength > 0) {
            chain.update(window, dataAt, dataLength);
        }
        return chain.value() == checksum;
    }

    /**
     * Checks whether a value is a plausible record length field. It must describe a record that is padded to a multiple
     * of eight bytes, or an unpadded record as written by very old etcd versions.
     */
    private static boolean isLength(long length, boolean padded) {
        long bytes = length & LENGTH_MASK;
        long top = length >>> PADDING_SHIFT;
        long padding = -bytes & PADDING_MASK;
        return bytes >= SMALLEST_RECORD && (top == (padding == 0 ? 0 : 0x80 | padding) || (top == 0 && !padded));
    }

    /**
     * Parses the record at {@code position} without verifying its checksum. Returns false, and sets the damage
     * description, if it is malformed.
     */
    private boolean parse(long position) throws IOException {
        load(position, LENGTH_BYTES);
        return parse(position, littleEndian(position));
    }

    private boolean parse(long position, long length) throws IOException {
        long bytes = length & LENGTH_MASK;
        int padding = length < 0 ? (int) (length >>> PADDING_SHIFT) & PADDING_MASK : 0;
        if (bytes > size - position - LENGTH_BYTES - padding) {
            damage = "a record of " + bytes + " bytes does not fit the " + (size - position - LENGTH_BYTES) + " left";
            return false;
        }
        if (bytes > Integer.MAX_VALUE - LENGTH_BYTES - PADDING_MASK) {
            damage = "a record of " + bytes + " bytes is longer than any that can be written";
            return false;
        }
        if (!isLength(length, false)) {
            damage = "a length of " + Long.toHexString(length) + ", which is invalid";
            return false;
        }
        load(position, LENGTH_BYTES + (int) bytes + padding);
        offset = position;
        end = position + LENGTH_BYTES + bytes + padding;
        int start = (int) (position - windowStart) + LENGTH_BYTES;
        return parseFields(new Cursor(start, start + (int) bytes));
    }

    private boolean parseFields(Cursor cursor) {
        type = 0;
        checksum = 0;
        dataLength = -1;
        int start = cursor.at;
        if (window[start] == TYPE_TAG && window[start + 1] >= 0 && window[start + 2] == CHECKSUM_TAG) {
            // Fast path for the usual encoding, which begins with the type tag, a one-byte type and the checksum tag.
            // Reading these three bytes needs no bounds check, because no record is shorter.
            type = window[start + 1];
            cursor.at += 3;
            checksum = (int) cursor.varint();
        }
        while (cursor.valid && cursor.at < cursor.limit) {
            long tag = cursor.varint();
            int number = (int) (tag >>> 3);
            int wireType = (int) tag & 7;
            if (number == TYPE_FIELD && wireType == 0) {
                type = cursor.varint();
            } else if (number == CHECKSUM_FIELD && wireType == 0) {
                checksum = (int) cursor.varint();
            } else if (number == DATA_FIELD && wireType == 2) {
                dataLength = cursor.length();
                dataAt = cursor.at;
                cursor.skip(dataLength);
            } else if (number <= DATA_FIELD) {
                cursor.valid = false;
            } else {
                cursor.skipField(wireType);
            }
        }
        if (!cursor.valid) {
            damage = "a record that is not protobuf";
        }
        return cursor.valid;
    }

    /**
     * Parses the protobuf fields of a record in the read buffer. On malformed input it sets {@code valid} to false
     * instead of throwing, and its results are then meaningless.
     */
    private final class Cursor {
        private final int limit;
        private int at;
        private boolean valid = true;

        Cursor(int at, int limit) {
            this.at = at;
            this.limit = limit;
        }

        long varint() {
            long value = 0;
            for (int shift = 0; shift < Long.SIZE && at < limit; shift += 7) {
                byte bits = window[at++];
                value |= (long) (bits & 0x7f) << shift;
                if (bits >= 0) {
                    return value;
                }
            }
            valid = false;
            return 0;
        }

        int length() {
            long length = varint();
            if (length < 0 || length > limit - at) {
                valid = false;
                return 0;
            }
            return (int) length;
        }

        void skip(int count) {
            if (count > limit - at) {
                valid = false;
            } else {
                at += count;
            }
        }

        void skipField(int wireType) {
            switch (wireType) {
                case 0 -> varint();
                case 1 -> skip(Long.BYTES);
                case 2 -> skip(length());
                case 5 -> skip(Integer.BYTES);
                default -> valid = false;
            }
        }
    }

    private long littleEndian(long position) {
        return (long) LONGS.get(window, (int) (position - windowStart));
    }

    /** Loads a range of the file into the read buffer, and grows the buffer if necessary. */
    private void load(long position, int length) throws IOException {
        // Keep this method small enough to be inlined, with the slow path in fill().
        if (position < windowStart || position + length > windowStart + windowLength) {
            fill(position, length);
        }
    }

    private void fill(long position, int length) throws IOException {
        // Keep the part of the record that is already in the read buffer, instead of reading it again.
        int kept = position < windowStart ? 0 : (int) Math.max(windowStart + windowLength - position, 0);
        byte[] larger = length > window.length ? new byte[length] : window;
        System.arraycopy(window, kept == 0 ? 0 : (int) (position - windowStart), larger, 0, kept);
        window = larger;
        windowStart = position;
        windowLength = kept;
        int wanted = (int) Math.min(window.length, size - position);
        windowLength += file.read(ByteBuffer.wrap(window, kept, wanted - kept), position + kept);
        if (windowLength < length) {
            throw new IOException("the file ended at byte " + (position + windowLength) + " while it was being read");
        }
    }

    private static String hex(int value) {
        return String.format(Locale.ROOT, "%08x", value);
    }
}
