package dev.coracle.internal.foundation.bytes;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Computes the CRC-32C of data that is in memory. */
public final class Checksums {
    private Checksums() {}

    public static int of(byte[] bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes);
        return (int) checksum.getValue();
    }

    /** Returns the checksum of a part of a buffer, without changing the buffer's position. */
    public static int of(ByteBuffer bytes, int offset, int length) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes.slice(offset, length));
        return (int) checksum.getValue();
    }
}
