package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/**
 * Reads one section of a snapshot's header incrementally, so that a large section need not be held in memory as a
 * whole.
 */
final class SnapshotSectionReader {
    private final String section;
    private final InputStream in;
    private final int length;
    private int remaining;

    /** Creates a reader, and reads the section's length. The reader never reads beyond the end of the section. */
    SnapshotSectionReader(String section, InputStream in) throws IOException {
        this.section = section;
        this.in = in;
        length = new DataInputStream(in).readInt();
        SnapshotHeader.requireSectionSize(section, length);
        remaining = length;
    }

    /** Returns the next bytes, or fewer at the end of the section. */
    byte[] next(int count) throws IOException {
        int wanted = Math.min(count, remaining);
        // The length is untrusted, so use readNBytes, which allocates memory only as data is actually read.
        byte[] bytes = in.readNBytes(wanted);
        remaining -= bytes.length;
        if (bytes.length < wanted) {
            throw new EOFException(
                    "the snapshot's " + section + " of " + length + " bytes end after " + (length - remaining));
        }
        return bytes;
    }

    /**
     * Reads the next {@code count} bytes of the section, and returns a {@code ByteReader} over them. If the section has
     * fewer bytes left, the returned reader throws when it reaches their end.
     */
    ByteReader fields(int count) throws IOException {
        return new ByteReader(next(count));
    }

    /** Reads an element count, and checks that this many elements of {@code minBytes} fit in the rest of the section. */
    int count(String field, int minBytes) throws IOException, MalformedException {
        int count = fields(Integer.BYTES).int32(field);
        if (count < 0 || count > remaining / minBytes) {
            throw new MalformedException(field, count + " do not fit the " + remaining + " remaining bytes");
        }
        return count;
    }

    /** Checks that the whole section has been read. */
    void end() throws MalformedException {
        ByteReader.require(remaining == 0, section, remaining + " bytes follow its end");
    }
}
