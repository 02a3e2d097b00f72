package dev.coracle.wal.internal;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A sync mark: a position up to which the log is known to have been durable.
 *
 * @param segment the segment that contains the position
 * @param offset the offset in that segment, at the end of a record
 * @param index the last log index at that position
 * @param term the term of that index, or 0 if it was unknown
 * @param checksum the running checksum at that position, which identifies the log
 * @param closed whether the log was closed cleanly at that position, so that this process wrote nothing after it
 */
public record LastSyncedPosition(
        SegmentName segment, long offset, long index, long term, int checksum, boolean closed) {
    /** The size in bytes of an encoded sync position. */
    public static final int BYTES = 7 * Long.BYTES + 3 * Integer.BYTES;

    /** The magic number at the start of an encoded sync position: "CORSYNC1" in ASCII. */
    private static final long MAGIC = 0x31434e5953524f43L;

    private static final int CLOSED = 1;

    /**
     * A stored sync position and its generation number. The number increases with each write, and so identifies the
     * newer of the two stored copies.
     */
    record Numbered(long generation, LastSyncedPosition mark) {}

    void encode(long generation, ByteBuffer target) {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES - Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        bytes.putLong(MAGIC).putLong(generation);
        bytes.putLong(segment.sequence()).putLong(segment.index());
        bytes.putLong(offset).putLong(index).putLong(term);
        bytes.putInt(checksum).putInt(closed ? CLOSED : 0);
        target.put(bytes.flip());
        target.putInt(Integer.reverseBytes(checksumOf(bytes)));
    }

    /** Decodes a sync position from {@link #BYTES} bytes, or returns null if the bytes are corrupt. */
    static @Nullable Numbered decode(ByteBuffer source) {
        ByteBuffer bytes = source.slice(source.position(), BYTES).order(ByteOrder.LITTLE_ENDIAN);
        int own = bytes.getInt(BYTES - Integer.BYTES);
        bytes.limit(BYTES - Integer.BYTES);
        if (bytes.getLong(0) != MAGIC || checksumOf(bytes) != own) {
            return null;
        }
        bytes.position(Long.BYTES);
        long generation = bytes.getLong();
        SegmentName segment = new SegmentName(bytes.getLong(), bytes.getLong());
        return new Numbered(
                generation,
                new LastSyncedPosition(
                        segment,
                        bytes.getLong(),
                        bytes.getLong(),
                        bytes.getLong(),
                        bytes.getInt(),
                        bytes.getInt() == CLOSED));
    }

    private static int checksumOf(ByteBuffer bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.duplicate().position(0));
        return (int) checksum.getValue();
    }
}
