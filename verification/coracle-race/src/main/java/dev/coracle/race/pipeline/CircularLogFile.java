package dev.coracle.race.pipeline;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** A preallocated log file that wraps around to its beginning when it is full. */
final class CircularLogFile {
    private static final int BYTES = 64 << 20;

    private final FileChannel file;
    private long position;

    /** Creates the file, and preallocates it by filling it with zeros. */
    CircularLogFile(Path path) throws IOException {
        file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        writeFully(ByteBuffer.allocateDirect(BYTES));
        file.force(true);
    }

    /** Writes a batch, which is much smaller than the file, and returns when it is on disk. */
    void append(ByteBuffer batch) throws IOException {
        if (position + batch.remaining() > BYTES) {
            position = 0;
        }
        writeFully(batch);
        file.force(false);
    }

    private void writeFully(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            position += file.write(bytes, position);
        }
    }
}
