package dev.coracle.transport.tcp.internal.snapshots;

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
    private byte[] chunk = {};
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
     * Reads the next chunk, but not beyond {@code end}. The chunk is empty at the end of the data, and the next
     * call overwrites it.
     */
    ByteBuffer read(long end) throws IOException {
        int length = (int) Math.min(chunkBytes, end - position);
        if (chunk.length < length) {
            chunk = new byte[length];
        }
        int count = data.readNBytes(chunk, 0, length);
        checksum.update(chunk, 0, count);
        position += count;
        return ByteBuffer.wrap(chunk, 0, count);
    }

    /**
     * Returns whether exactly the snapshot's declared size has been read, and no data follows. This method reads past
     * the last byte, because a stream may detect corruption only at its end.
     */
    boolean endsAsDeclared() throws IOException {
        return position == source.size() && data.read() < 0;
    }
}
