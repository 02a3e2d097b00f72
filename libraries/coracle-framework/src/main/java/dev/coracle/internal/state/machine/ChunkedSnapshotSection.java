package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Reads and writes a snapshot section whose size is not known in advance. The section consists of length-prefixed
 * chunks and ends with an empty chunk, so readers can skip it without understanding its contents.
 */
public final class ChunkedSnapshotSection {
    private static final int MAX_BYTES = 64 << 10;

    private ChunkedSnapshotSection() {}

    /**
     * Returns a buffered stream that writes chunks to {@code target}. Closing the stream writes the final empty chunk,
     * and leaves {@code target} open.
     */
    public static DataOutputStream writeTo(OutputStream target) {
        return new DataOutputStream(new BufferedOutputStream(new Output(target), MAX_BYTES));
    }

    /**
     * Returns a buffered stream over the contents of the chunks. The stream ends after the last chunk, and reads no
     * further bytes from {@code source}.
     */
    public static DataInputStream readFrom(InputStream source) {
        return new DataInputStream(new BufferedInputStream(new Input(source), MAX_BYTES));
    }

    /** Finds the end of a chunked section in bytes that arrive in portions of any size. */
    public static final class Scanner {
        private int lengthBytes;
        private int length;

        /** The number of bytes that remain in the current chunk. */
        private int remaining;

        private boolean done;

        /**
         * Returns the number of bytes that are still missing from the current length prefix or chunk, and that the
         * caller can therefore pass to {@link #take}. Returns 0 at the end of the section.
         */
        public int missing() {
            return done ? 0 : remaining > 0 ? remaining : Integer.BYTES - lengthBytes;
        }

        /** Consumes the section's next {@code count} bytes. The count must not exceed {@link #missing}. */
        public void take(byte[] bytes, int offset, int count) throws IOException {
            if (remaining > 0) {
                remaining -= count;
                return;
            }
            for (int i = 0; i < count; i++) {
                length = length << Byte.SIZE | Byte.toUnsignedInt(bytes[offset + i]);
            }
            lengthBytes = (lengthBytes + count) % Integer.BYTES;
            if (lengthBytes == 0) {
                if (length < 0 || length > MAX_BYTES) {
                    throw new IOException("a chunk of the snapshot's effects has " + length
                            + " bytes, and must have at most " + MAX_BYTES);
                }
                remaining = length;
                done = length == 0;
            }
        }
    }

    private static final class Output extends FilterOutputStream {
        Output(OutputStream target) {
            super(target);
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            for (int done = 0; done < length; done += MAX_BYTES) {
                int count = Math.min(MAX_BYTES, length - done);
                out.write(new ByteWriter().int32(count).toByteArray());
                out.write(bytes, offset + done, count);
            }
        }

        @Override
        public void close() throws IOException {
            out.write(new byte[Integer.BYTES]);
        }
    }

    private static final class Input extends InputStream {
        private final InputStream source;
        private final Scanner scanner = new Scanner();

        Input(InputStream source) {
            this.source = source;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (scanner.remaining == 0 && !scanner.done) {
                fill(new byte[Integer.BYTES], 0, Integer.BYTES);
            }
            return scanner.done ? -1 : fill(target, offset, Math.min(length, scanner.remaining));
        }

        private int fill(byte[] target, int offset, int count) throws IOException {
            if (source.readNBytes(target, offset, count) < count) {
                throw new EOFException("the snapshot ends within its effects");
            }
            scanner.take(target, offset, count);
            return count;
        }
    }
}
