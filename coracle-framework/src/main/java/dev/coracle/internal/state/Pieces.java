package dev.coracle.internal.state;

import dev.coracle.internal.bytes.ByteWriter;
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
 * A part of a snapshot whose size is not known beforehand: pieces with their lengths, the last of which is empty. Others can pass
 * over it without knowing its content.
 */
public final class Pieces {
    private static final int MAX_BYTES = 64 << 10;

    private Pieces() {}

    /** Returns a buffered stream. Closing it ends the pieces, and leaves the target open. */
    public static DataOutputStream writeTo(OutputStream target) {
        return new DataOutputStream(new BufferedOutputStream(new Output(target), MAX_BYTES));
    }

    /** Returns a buffered stream, which ends with the pieces and reads nothing behind them. */
    public static DataInputStream readFrom(InputStream source) {
        return new DataInputStream(new BufferedInputStream(new Input(source), MAX_BYTES));
    }

    /** Follows the pieces in bytes that arrive in portions of any size. */
    public static final class Scanner {
        private int lengthBytes;
        private int length;

        /** The bytes of the current piece that are still to come. */
        private int remaining;

        private boolean done;

        /** How many bytes certainly belong to the pieces: the rest of a length, or of a piece. It is 0 at their end. */
        public int missing() {
            return done ? 0 : remaining > 0 ? remaining : Integer.BYTES - lengthBytes;
        }

        /** Takes at most {@link #missing} bytes. */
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
                    throw new IOException("a piece of the snapshot's effects has " + length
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
