package dev.coracle.transport.grpc.internal.snapshots;

import dev.coracle.node.SnapshotStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Reads a snapshot's data in chunks, and maintains the checksum of the data read so far. Not thread-safe. */
final class SnapshotReader {
    private final SnapshotStore.Source source;
    private final int chunkBytes;
    private final CRC32C checksum = new CRC32C();
    private InputStream data;
    private byte[] shared = {};
    private long position;

    SnapshotReader(SnapshotStore.Source source, int chunkBytes) {
        this.source = source;
        this.chunkBytes = chunkBytes;
        data = source.data();
    }

    long size() {
        return source.size();
    }

    long position() {
        return position;
    }

    long checksum() {
        return checksum.getValue();
    }

    void rewind() {
        data = source.data();
        checksum.reset();
        position = 0;
    }

    /**
     * Reads the next chunk, but not beyond {@code end}. The chunk is empty at the end of the data.
     *
     * @param reusable whether the next call may overwrite the chunk
     */
    ByteBuffer read(long end, boolean reusable) throws IOException {
        int length = (int) Math.min(chunkBytes, end - position);
        if (reusable && shared.length < length) {
            shared = new byte[length];
        }
        byte[] chunk = reusable ? shared : new byte[length];
        int count = data.readNBytes(chunk, 0, length);
        checksum.update(chunk, 0, count);
        position += count;
        return ByteBuffer.wrap(chunk, 0, count);
    }

    /**
     * Checks that exactly the declared number of bytes has been read, and that no data follows. The check reads the end
     * of the stream, which may be the only point at which corruption is detected.
     */
    boolean endsAsDeclared() throws IOException {
        return position == source.size() && data.read() < 0;
    }
}
