package dev.coracle.internal.state.machine;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/**
 * A snapshot output stream whose {@code close} only flushes. The application can therefore close the stream without
 * ending the snapshot.
 */
public final class NonClosingStream extends FilterOutputStream {
    private long writtenBytes;

    public NonClosingStream(OutputStream out) {
        super(out);
    }

    long writtenBytes() {
        return writtenBytes;
    }

    @Override
    public void write(int value) throws IOException {
        out.write(value);
        writtenBytes++;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        out.write(bytes, offset, length);
        writtenBytes += length;
    }

    @Override
    public void close() throws IOException {
        flush();
    }
}
