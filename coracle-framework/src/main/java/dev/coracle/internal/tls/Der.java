package dev.coracle.internal.tls;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Splits and joins DER elements (X.690), for the few key containers that the JDK has no parser for. */
final class Der {
    static final byte INTEGER = 2;
    static final byte OCTET_STRING = 4;
    static final byte SEQUENCE = 0x30;

    private Der() {}

    /**
     * Returns the contents of consecutive elements, without their tags and lengths.
     *
     * @param min how many elements there must be
     */
    static List<byte[]> split(byte[] bytes, int min) throws IOException {
        List<byte[]> contents = new ArrayList<>();
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        while (in.read() >= 0) {
            int first = in.readUnsignedByte();
            int length = first < 0x80 ? first : 0;
            for (int i = 0x80; i < first; i++) {
                length = length << 8 | in.readUnsignedByte();
            }
            if (length < 0 || length > in.available()) {
                throw new IOException("an ASN.1 element is truncated");
            }
            contents.add(in.readNBytes(length));
        }
        if (contents.size() < min) {
            throw new IOException("an ASN.1 element is missing");
        }
        return contents;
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
