package dev.coracle.testsupport;

import java.nio.charset.Charset;

/**
 * Keeps the beginning and the end of an arbitrarily long output. The beginning usually contains a test's seed, and the
 * end its failure.
 */
final class TruncatedOutputBuffer {
    private static final int HEAD_BYTES = 4 << 10;
    private static final int TAIL_BYTES = 16 << 10;

    /** The first bytes of the output, followed by a ring buffer of the most recent bytes. */
    private final byte[] kept = new byte[HEAD_BYTES + TAIL_BYTES];

    private long length;

    synchronized void append(byte[] bytes, int offset, int count) {
        for (int i = 0; i < count; i++) {
            kept[placeOf(length++)] = bytes[offset + i];
        }
    }

    private static int placeOf(long position) {
        return (int) (position < HEAD_BYTES ? position : HEAD_BYTES + (position - HEAD_BYTES) % TAIL_BYTES);
    }

    @Override
    public synchronized String toString() {
        return length <= kept.length
                ? text(0, length)
                : text(0, HEAD_BYTES) + "\n[" + (length - kept.length) + " bytes are left out]\n"
                        + text(length - TAIL_BYTES, length);
    }

    private String text(long from, long to) {
        byte[] bytes = new byte[(int) (to - from)];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = kept[placeOf(from + i)];
        }
        return new String(bytes, Charset.defaultCharset());
    }
}
