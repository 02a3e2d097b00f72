package dev.coracle.internal.state;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.atomic.LongAdder;

/** Counts the bytes that are read from streams, which tells a long restore from one that hangs. Thread-safe. */
final class ReadProgress {
    private final LongAdder bytes = new LongAdder();

    long bytes() {
        return bytes.sum();
    }

    InputStream watch(InputStream data) {
        return new FilterInputStream(data) {
            @Override
            public int read() throws IOException {
                bytes.increment();
                return in.read();
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
                int read = in.read(buffer, offset, length);
                bytes.add(Math.max(0, read));
                return read;
            }
        };
    }
}
