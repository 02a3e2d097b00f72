package dev.coracle.wal.internal;

import dev.coracle.node.DiskFile;
import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.wal.record.RunningChecksum;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Appends records to a segment file without allocating. Records are assembled in a small array (the chunk), and are
 * then copied to a direct buffer for the write. Data that is larger than the chunk is copied straight to the buffer.
 *
 * <p>A record's checksum precedes its data. It is a varint, so its length is unknown until the data has been processed.
 * The writer reserves five bytes for the checksum. One checksum in 16 is shorter, and the data is then moved to close
 * the gap. The checksum is computed from the source arrays rather than from the copy, because reading bytes that were
 * just written can stall the CPU.
 */
public final class RecordWriter {
    /**
     * The bit position of the padding length in the 64-bit length field that starts each record. The padding length
     * takes three bits, and the field's sign bit is set if the record is padded.
     */
    private static final int PADDING_SHIFT = 56;

    private static final long PADDED = 0x80L << PADDING_SHIFT;
    private static final int ALIGNMENT = 8;

    /** An upper bound on an entry's encoded bytes other than its data and context. */
    private static final int HEAD_BYTES = 64;

    /** An upper bound on a record's size excluding its data: length, type, checksum, data length and padding. */
    public static final int OVERHEAD_BYTES = 32;

    /** An upper bound on the size of an entry's record, excluding the entry's data and context. */
    public static final int ENTRY_OVERHEAD_BYTES = OVERHEAD_BYTES + HEAD_BYTES;

    private static final int CHUNK_BYTES = 8 << 10;
    private static final int FIRST_CAPACITY = 64 << 10;
    private static final int LARGEST_CAPACITY = 1 << 20;

    private static final int TYPE_TAG = 1 << 3;
    private static final int CHECKSUM_TAG = 2 << 3;
    private static final int DATA_TAG = 3 << 3 | 2;

    /** The encoded size of a record's type field, including its protobuf tag. */
    private static final int TYPE_BYTES = 2;

    private static final int TAG_BYTES = 1;
    private static final int LONGEST_CHECKSUM = 5;

    /**
     * The size of the fields that precede a record's data field, assuming that the checksum's varint has its maximum
     * length of five bytes.
     */
    private static final int LONG_HEAD_BYTES = SegmentReader.LENGTH_BYTES + TYPE_BYTES + TAG_BYTES + LONGEST_CHECKSUM;

    private static final byte[] NONE = new byte[0];

    /**
     * The assumed page size of the operating system's file cache. Writes are padded to this size so that the system
     * need not read a partly written page from disk first.
     */
    private static final int PAGE_BYTES = 4 << 10;

    private static final byte[] ZEROS = new byte[PAGE_BYTES];

    private final RunningChecksum checksum = new RunningChecksum();
    private final EntryHeaderWriter heads = new EntryHeaderWriter();

    /**
     * The array in which records are assembled. It has extra space, because word-sized writes may extend past a
     * record's end.
     */
    private final byte[] chunk = new byte[CHUNK_BYTES + EntryHeaderWriter.TWO_WORDS];

    /** The number of bytes in use in {@link #chunk}, the array in which records are assembled. */
    private int length;

    /**
     * The finished records that have been copied out of the staging array ({@link #chunk}) but not yet written to the
     * file.
     */
    private ByteBuffer buffer = ByteBuffer.allocateDirect(FIRST_CAPACITY);

    private DiskFile file;

    /** The file offset up to which the space after the last record is known to contain zeros. */
    private long zerosEnd;

    /** The file offset at which the contents of the staging array ({@link #chunk}) will be written. */
    private long position;

    private long records;

    /**
     * Creates a writer that starts at {@code offset} in {@code file}, given the running checksum of the data before it.
     */
    public RecordWriter(DiskFile file, long offset, int checksum) {
        this.file = file;
        this.position = offset;
        this.checksum.start(checksum);
    }

    /**
     * Allows writes to be padded with zeros to a page boundary, up to offset {@code end}. The file must already contain
     * zeros there.
     */
    public void fillPagesUpTo(long end) {
        zerosEnd = end;
    }

    /**
     * Switches to an offset in another file, given the running checksum at that point. All records must have been
     * flushed.
     */
    public void moveTo(DiskFile next, long offset, int checksumSoFar) {
        int waiting = buffer.position() + length;
        Check.that(waiting == 0, "%d bytes were not flushed", waiting);
        file = next;
        position = offset;
        checksum.start(checksumSoFar);
        zerosEnd = 0;
    }

    /** Returns the file offset of the next record. */
    public long offset() {
        return position + length;
    }

    /** Returns the offset up to which records have been written to the file. */
    public long flushedOffset() {
        return position - buffer.position();
    }

    /** Rounds a position up to the end of its page. */
    public static long pageEnd(long position) {
        return position + PAGE_BYTES - 1 & -PAGE_BYTES;
    }

    /** Returns the number of records that this writer has written. */
    public long records() {
        return records;
    }

    /** Returns the running checksum of all data written so far. */
    public int checksum() {
        return checksum.value();
    }

    /** Returns an upper bound on the size of an entry's record. */
    public static long maxRecordBytes(Entry entry) {
        byte @Nullable [] context = entry.context();
        return (long) ENTRY_OVERHEAD_BYTES + entry.payloadSize() + (context == null ? 0 : context.length);
    }

    public void writeEntry(Entry entry) throws IOException {
        // The log always writes the two-byte type field, but encodedSize() omits it for the type NORMAL, whose value is
        // 0.
        int size = entry.encodedSize() + (entry.type() == EntryType.NORMAL ? 2 : 0);
        if (size > CHUNK_BYTES - OVERHEAD_BYTES) {
            writeLongEntry(entry, size);
            return;
        }
        byte @Nullable [] data = entry.data();
        byte @Nullable [] context = entry.context();
        reserve(OVERHEAD_BYTES + size);
        SegmentReader.LONGS.set(chunk, length + LONG_HEAD_BYTES, DATA_TAG | Varints.shortWord(size) << 8);
        int at = length + LONG_HEAD_BYTES + TAG_BYTES + Varints.shortSize(size);
        int end = heads.put(chunk, at, entry);
        checksum.update(chunk, at, end - at);
        if (data != null) {
            end = copy(data, end);
        }
        if (context != null) {
            int contextAt = putContextHead(chunk, end, context);
            checksum.update(chunk, end, contextAt - end);
            copy(context, contextAt);
        }
        finishEntry(at, size);
    }

    public void write(RecordType type, byte @Nullable [] data) throws IOException {
        reserve(OVERHEAD_BYTES);
        if (data == null) {
            putZeros(putRecordHead(type, -1));
        } else {
            checksum.update(data, 0, data.length);
            int padding = putRecordHead(type, data.length);
            put(data, data.length);
            putZeros(padding);
        }
    }

    /** Writes the checksum record that starts a segment. */
    public void writeChecksum() throws IOException {
        write(RecordType.CHECKSUM, null);
    }

    /** Writes all buffered records to the file, without syncing. */
    public void flush() throws IOException {
        spill();
        if (buffer.position() > 0) {
            int bytes = buffer.position();
            fillPage();
            write(bytes);
        }
    }

    /**
     * Pads the write with zeros to the end of its last page. Writing only part of an uncached page would make the
     * operating system read the page from disk first.
     */
    private void fillPage() {
        long end = Math.min(pageEnd(position), zerosEnd);
        if (end > position) {
            buffer.put(ZEROS, 0, (int) Math.min(end - position, buffer.remaining()));
        }
    }

    // ---- entries

    private int copy(byte[] bytes, int to) {
        System.arraycopy(bytes, 0, chunk, to, bytes.length);
        checksum.update(bytes, 0, bytes.length);
        return to + bytes.length;
    }

    private static int putContextHead(byte[] target, int offset, byte[] context) {
        target[offset] = EntryHeaderParser.CONTEXT_TAG;
        return Varints.put(target, offset + TAG_BYTES, context.length);
    }

    /** Adds the record header and padding around an entry that is already in the staging array ({@code chunk}). */
    private void finishEntry(int at, int size) {
        long value = Integer.toUnsignedLong(checksum.value());
        int shorter = LONGEST_CHECKSUM - Varints.size(value);
        int padding;
        if (shorter == 0) {
            records++;
            padding = putLength((long) at + size - length - SegmentReader.LENGTH_BYTES);
            // Write three things as one 64-bit word: the record's type field, the checksum's tag, and the checksum's
            // five bytes.
            SegmentReader.LONGS.set(
                    chunk,
                    length + SegmentReader.LENGTH_BYTES,
                    TYPE_TAG
                            | RecordType.ENTRY.number() << 8
                            | CHECKSUM_TAG << 16
                            | Varints.word(value, LONGEST_CHECKSUM) << 24);
            length = at + size;
        } else {
            System.arraycopy(chunk, at, chunk, at - shorter, size);
            padding = putRecordHead(RecordType.ENTRY, size);
            length += size;
        }
        putZeros(padding);
    }

    private void writeLongEntry(Entry entry, int size) throws IOException {
        byte[] data = entry.data() == null ? NONE : entry.data();
        byte[] context = entry.context() == null ? NONE : entry.context();
        byte[] head = new byte[HEAD_BYTES];
        int headBytes = EntryHeaderWriter.putLong(head, 0, entry);
        byte[] between = new byte[HEAD_BYTES];
        int betweenBytes = entry.context() == null ? 0 : putContextHead(between, 0, context);
        checksum.update(head, 0, headBytes);
        checksum.update(data, 0, data.length);
        checksum.update(between, 0, betweenBytes);
        checksum.update(context, 0, context.length);
        reserve(OVERHEAD_BYTES);
        int padding = putRecordHead(RecordType.ENTRY, size);
        put(head, headBytes);
        put(data, data.length);
        put(between, betweenBytes);
        put(context, context.length);
        putZeros(padding);
    }

    // ---- helpers for all record types

    /** Writes a record's 64-bit length field, and returns the number of padding bytes that the record needs. */
    private int putLength(long recordBytes) {
        int padding = (int) -recordBytes & ALIGNMENT - 1;
        SegmentReader.LONGS.set(
                chunk, length, padding == 0 ? recordBytes : recordBytes | PADDED | (long) padding << PADDING_SHIFT);
        return padding;
    }

    /**
     * Writes a record's header, and returns the number of padding bytes that must follow the data. A {@code dataLength}
     * of -1 means no data.
     */
    private int putRecordHead(RecordType type, int dataLength) {
        records++;
        long value = Integer.toUnsignedLong(checksum.value());
        long recordBytes = (long) TYPE_BYTES + TAG_BYTES + Varints.size(value);
        if (dataLength >= 0) {
            recordBytes += TAG_BYTES + Varints.size(dataLength) + dataLength;
        }
        int padding = putLength(recordBytes);
        int at = length + SegmentReader.LENGTH_BYTES;
        chunk[at++] = TYPE_TAG;
        chunk[at++] = (byte) type.number();
        chunk[at++] = CHECKSUM_TAG;
        at = Varints.put(chunk, at, value);
        if (dataLength >= 0) {
            chunk[at++] = DATA_TAG;
            at = Varints.put(chunk, at, dataLength);
        }
        length = at;
        return padding;
    }

    /**
     * Appends {@code count} zero bytes, where {@code count} is less than eight. For speed, the method always writes a
     * whole 64-bit word. The {@code chunk} array has spare bytes at its end for the excess.
     */
    private void putZeros(int count) {
        SegmentReader.LONGS.set(chunk, length, 0L);
        length += count;
    }

    private void put(byte[] bytes, int count) throws IOException {
        if (count <= CHUNK_BYTES - length) {
            System.arraycopy(bytes, 0, chunk, length, count);
            length += count;
        } else {
            spill();
            putIntoBuffer(bytes, count);
        }
    }

    // ---- moving bytes from the chunk array to the write buffer

    /**
     * Ensures that the staging array ({@code chunk}) has space for {@code count} bytes, which must not exceed its
     * capacity.
     */
    private void reserve(int count) throws IOException {
        if (count > CHUNK_BYTES - length) {
            spill();
        }
    }

    private void spill() throws IOException {
        putIntoBuffer(chunk, length);
        // Clear the staging array only after its records have been copied to the write buffer. Growing that buffer may
        // fail, and the records must not be lost in that case.
        length = 0;
    }

    private void putIntoBuffer(byte[] bytes, int count) throws IOException {
        int from = 0;
        while (from < count) {
            reserveInBuffer(Math.min(count - from, LARGEST_CAPACITY));
            int some = Math.min(count - from, buffer.remaining());
            buffer.put(bytes, from, some);
            position += some;
            from += some;
        }
    }

    /**
     * Ensures that the buffer has space for {@code count} bytes, by growing it up to its limit and then writing it out.
     */
    private void reserveInBuffer(int count) throws IOException {
        if (buffer.remaining() >= count) {
            return;
        }
        if (buffer.position() + count > LARGEST_CAPACITY) {
            write(buffer.position());
        }
        if (buffer.remaining() < count) {
            int capacity = Integer.highestOneBit(buffer.position() + count - 1) << 1;
            buffer = ByteBuffer.allocateDirect(capacity).put(buffer.flip());
        }
    }

    /**
     * Writes the buffer to the file and clears it. The first {@code recordBytes} bytes are records, and the rest is
     * padding.
     */
    private void write(int recordBytes) throws IOException {
        file.write(buffer.flip(), position - recordBytes);
        buffer.clear();
    }
}
