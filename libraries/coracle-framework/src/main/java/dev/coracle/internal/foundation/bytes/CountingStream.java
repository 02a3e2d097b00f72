package dev.coracle.internal.foundation.bytes;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** An input stream that reports the number of bytes read to a listener. */
public final class CountingStream extends FilterInputStream {
    /** Receives each read's byte count. */
    public interface Listener {
        void onRead(int bytes, long totalBytes);
    }

    private final Listener listener;
    private long totalBytes;

    public CountingStream(InputStream in, Listener listener) {
        super(in);
        this.listener = listener;
    }

    @Override
    public int read() throws IOException {
        int value = in.read();
        advance(value < 0 ? 0 : 1);
        return value;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        int count = in.read(target, offset, length);
        advance(Math.max(0, count));
        return count;
    }

    private void advance(int bytes) {
        totalBytes += bytes;
        listener.onRead(bytes, totalBytes);
    }
}
