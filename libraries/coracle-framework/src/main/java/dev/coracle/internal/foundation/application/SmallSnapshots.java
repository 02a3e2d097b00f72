package dev.coracle.internal.foundation.application;

import dev.coracle.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/** Writes a captured state to memory, but only as long as it is small. */
public final class SmallSnapshots {
    private static final class BoundedStream extends OutputStream {
        private final ByteArrayOutputStream written = new ByteArrayOutputStream();
        private final int maxBytes;
        private boolean overflowed;

        BoundedStream(int maxBytes) {
            this.maxBytes = maxBytes;
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            if (length > maxBytes - written.size()) {
                overflowed = true;
                throw new IOException("the member has ended this trial, which needs no more bytes");
            }
            written.write(bytes, offset, length);
        }
    }

    private SmallSnapshots() {}

    /** Returns the bytes of a state, or null if it has more than {@code maxBytes}. */
    public static byte @Nullable [] write(StateMachine.PinnedState state, int maxBytes) throws IOException {
        BoundedStream out = new BoundedStream(maxBytes);
        try {
            state.writeTo(out);
        } catch (IOException | RuntimeException e) {
            if (!out.overflowed) {
                throw e;
            }
        }
        return out.overflowed ? null : out.written.toByteArray();
    }
}
