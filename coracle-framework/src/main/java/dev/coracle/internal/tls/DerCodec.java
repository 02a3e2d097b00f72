package dev.coracle.internal.tls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Splits and joins DER elements (X.690), for the few key containers that the JDK has no parser for. Like the JDK, it also reads
 * BER's indefinite lengths.
 */
final class DerCodec {
    static final byte INTEGER = 2;
    static final byte OCTET_STRING = 4;
    static final byte SEQUENCE = 0x30;

    /**
     * The length value that represents BER's indefinite length. Such an element has no stated length, and its contents
     * end at two zero bytes.
     */
    private static final int INDEFINITE = -1;

    private static final int END_BYTES = 2;

    private DerCodec() {}

    /**
     * Returns the contents of consecutive elements, without their tags and lengths.
     *
     * @param min the minimum number of elements
     */
    static List<byte[]> split(byte[] bytes, int min) throws IOException {
        List<byte[]> contents = new ArrayList<>();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        while (in.hasRemaining()) {
            contents.add(next(in));
        }
        if (contents.size() < min) {
            throw new IOException("an ASN.1 element is missing");
        }
        return contents;
    }

    /** Returns the first element, including its tag and length, without any bytes that follow it. */
    static byte[] first(byte[] bytes) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        next(in);
        return Arrays.copyOf(bytes, in.position());
    }

    private static byte[] next(ByteBuffer in) throws IOException {
        int length = header(in);
        int start = in.position();
        if (length == INDEFINITE) {
            length = skipIndefinite(in) - start;
        } else {
            in.position(start + length);
        }
        byte[] contents = new byte[length];
        in.get(start, contents);
        return contents;
    }

    /** Skips contents of indefinite length and their end marker, and returns the offset of that marker. */
    private static int skipIndefinite(ByteBuffer in) throws IOException {
        for (int open = 1; open > 0; ) {
            int length = header(in);
            if (length == INDEFINITE) {
                open++;
            } else if (length == 0 && in.getShort(in.position() - END_BYTES) == 0) {
                open--;
            } else {
                in.position(in.position() + length);
            }
        }
        return in.position() - END_BYTES;
    }

    /** Reads a tag and returns the length after it. */
    private static int header(ByteBuffer in) throws IOException {
        require(in, 2);
        int first = in.getShort() & 0xff;
        if (first == 0x80) {
            return INDEFINITE;
        }
        int length = first < 0x80 ? first : 0;
        for (int i = 0x80; i < first; i++) {
            require(in, 1);
            length = length << 8 | (in.get() & 0xff);
        }
        require(in, length);
        return length;
    }

    private static void require(ByteBuffer in, int bytes) throws IOException {
        if (bytes < 0 || bytes > in.remaining()) {
            throw new IOException("an ASN.1 element is truncated");
        }
    }

    /** Returns the contents of the fields of an encoded sequence. */
    static List<byte[]> fields(byte[] sequence, int min) throws IOException {
        return split(split(sequence, 1).get(0), min);
    }

    /** Encodes one element. */
    static byte[] element(byte tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        int lengthBytes = length < 0x80 ? 0 : Integer.BYTES - Integer.numberOfLeadingZeros(length) / 8;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        out.write(lengthBytes == 0 ? length : 0x80 + lengthBytes);
        for (int i = lengthBytes - 1; i >= 0; i--) {
            out.write(length >> (8 * i));
        }
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }
}
