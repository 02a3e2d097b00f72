package dev.coracle.internal.management.tls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Splits and joins DER elements (X.690), for the few key containers that the JDK has no parser for. */
final class DerCodec {
    static final byte INTEGER = 2;
    static final byte OCTET_STRING = 4;
    static final byte SEQUENCE = 0x30;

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

    /** Skips an element's tag and length, and returns its contents. */
    private static byte[] next(ByteBuffer in) throws IOException {
        require(in, 2);
        int first = in.getShort() & 0xff;
        int length = first < 0x80 ? first : 0;
        for (int i = 0x80; i < first; i++) {
            require(in, 1);
            length = length << 8 | (in.get() & 0xff);
        }
        require(in, length);
        byte[] contents = new byte[length];
        in.get(contents);
        return contents;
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
