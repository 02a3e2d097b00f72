package dev.coracle.wal.internal;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.EtcdCodec;
import dev.coracle.node.DiskFile;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.record.RunningChecksum;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Verifies a snapshot file in one pass with a small buffer. It accepts any valid protobuf encoding, including reordered
 * fields, padded varints and unknown fields.
 */
public final class SnapshotFileReader {
    /** Thrown if the file is corrupt or is not a snapshot. */
    public static final class DamagedException extends IOException {
        private static final long serialVersionUID = 1L;

        public DamagedException(String message) {
            super(message);
        }
    }

    private static final int BUFFER_BYTES = 64 << 10;

    /**
     * The maximum size of a snapshot's metadata, enough for about 100,000 member IDs. Larger metadata is treated as
     * damage and is not loaded.
     */
    private static final int MAX_METADATA_BYTES = 1 << 20;

    /** The bit position of a varint's tenth and last byte. Only one bit of that byte fits into a {@code long}. */
    private static final int LAST_SHIFT = 63;

    private static final int VARINT = 0;
    private static final int FIXED64 = 1;
    private static final int BYTES = 2;
    private static final int FIXED32 = 5;

    private final DiskFile file;
    private final long size;
    private final RunningChecksum checksum = new RunningChecksum();

    private final byte[] buffer = new byte[BUFFER_BYTES];
    private long bufferStart;
    private int bufferLength;
    private long position;

    private SnapshotMetadata metadata = SnapshotMetadata.EMPTY;
    private long dataOffset;
    private long dataSize;
    private final RunningChecksum dataChecksum = new RunningChecksum();
    private boolean inData;
    private boolean verified;

    public SnapshotFileReader(DiskFile file) throws IOException {
        this.file = file;
        this.size = file.size();
    }

    public SnapshotMetadata metadata() {
        return metadata;
    }

    public long dataOffset() {
        return dataOffset;
    }

    public long dataSize() {
        return dataSize;
    }

    /** Returns the checksum of the snapshot's data, excluding the metadata. */
    public int dataChecksum() {
        return dataChecksum.value();
    }

    /** Reads the whole file, and throws {@link DamagedException} if it is corrupt. Does nothing once it has succeeded. */
    public void verify() throws IOException {
        if (verified) {
            return;
        }
        long stated = 0;
        long actual = 0;
        boolean found = false;
        while (position < size) {
            long tag = varint(size);
            if (tag == SnapshotFileHeader.CHECKSUM_TAG) {
                stated = varint(size);
            } else if (tag == SnapshotFileHeader.SNAPSHOT_TAG && !found) {
                found = true;
                long end = length(size);
                checksum.start(0);
                readSnapshot(end);
                actual = checksum.value() & 0xffffffffL;
            } else {
                skipField(tag, size);
            }
        }
        if (!found) {
            throw new DamagedException("it has " + size + " bytes and no snapshot in them");
        }
        // Reject a stored checksum of 0, as etcd does. No valid file has one, and it may mean that the header was never
        // written.
        if (stated != actual || stated == 0) {
            throw new DamagedException("its checksum is " + Long.toHexString(actual) + " and should be "
                    + (stated == 0 ? "anything but 0" : Long.toHexString(stated)));
        }
        verified = true;
    }

    private void readSnapshot(long end) throws IOException {
        while (position < end) {
            long tag = varint(end);
            if (tag == SnapshotFileHeader.DATA_TAG) {
                long dataEnd = length(end);
                dataOffset = position;
                dataSize = dataEnd - position;
                dataChecksum.start(0);
                inData = true;
                skipTo(dataEnd);
                inData = false;
            } else if (tag == SnapshotFileHeader.METADATA_TAG) {
                readMetadata(length(end));
            } else {
                skipField(tag, end);
            }
        }
    }

    private void readMetadata(long end) throws IOException {
        long length = end - position;
        if (length > MAX_METADATA_BYTES) {
            throw new DamagedException("its metadata take " + length + " bytes, more than " + MAX_METADATA_BYTES);
        }
        byte[] bytes = new byte[(int) length];
        file.read(ByteBuffer.wrap(bytes), position);
        skipTo(end);
        try {
            metadata = EtcdCodec.INSTANCE.snapshotMetadata().decode(bytes);
        } catch (CodecException e) {
            throw new DamagedException("its metadata are unreadable: " + e.getMessage());
        }
    }

    private void skipField(long tag, long limit) throws IOException {
        switch ((int) tag & 7) {
            case VARINT -> varint(limit);
            case FIXED64 -> skipTo(position + Long.BYTES);
            case BYTES -> skipTo(length(limit));
            case FIXED32 -> skipTo(position + Integer.BYTES);
            default -> throw notProtobuf();
        }
        if (position > limit) {
            throw notProtobuf();
        }
    }

    /** Reads the length of a field and returns where the field ends. */
    private long length(long limit) throws IOException {
        long length = varint(limit);
        if (length < 0 || length > limit - position) {
            throw new DamagedException("a field of " + Long.toUnsignedString(length) + " bytes at offset " + position
                    + " does not fit the " + (limit - position) + " left: it was truncated");
        }
        return position + length;
    }

    private long varint(long limit) throws IOException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE && position < limit; shift += 7) {
            fill();
            int at = (int) (position - bufferStart);
            checksum.update(buffer, at, 1);
            position++;
            byte bits = buffer[at];
            value |= (long) (bits & 0x7f) << shift;
            if (bits >= 0 && (shift < LAST_SHIFT || bits <= 1)) {
                return value;
            }
        }
        throw notProtobuf();
    }

    private void skipTo(long end) throws IOException {
        if (end > size) {
            throw notProtobuf();
        }
        while (position < end) {
            fill();
            int at = (int) (position - bufferStart);
            int count = (int) Math.min(bufferLength - at, end - position);
            checksum.update(buffer, at, count);
            if (inData) {
                dataChecksum.update(buffer, at, count);
            }
            position += count;
        }
    }

    private void fill() throws IOException {
        if (position < bufferStart + bufferLength) {
            return;
        }
        bufferStart = position;
        bufferLength = (int) Math.min(buffer.length, size - position);
        if (file.read(ByteBuffer.wrap(buffer, 0, bufferLength), position) < bufferLength) {
            throw new IOException("the file became shorter while it was being read");
        }
    }

    private DamagedException notProtobuf() {
        return new DamagedException("it is not valid protobuf at offset " + position);
    }
}
