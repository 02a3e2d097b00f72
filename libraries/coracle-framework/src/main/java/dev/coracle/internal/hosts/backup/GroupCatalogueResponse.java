package dev.coracle.internal.hosts.backup;

import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import java.util.Arrays;

/** A host's response to a request for the catalogue of groups. */
public record GroupCatalogueResponse(GroupCatalogueState catalogue) {
    /**
     * Precedes the catalogue, and tells a client of 07dee10f to use a {@link ConsistentBackupWriter}. A host of that
     * release may omit it. The catalogue never starts with this value.
     */
    private static final byte NEEDS_CUT = (byte) 0x80;

    /**
     * Encodes a request for the catalogue of groups. The request consists of the remaining timeout and a flag. Older
     * clients omit the flag, which is how a host recognizes them.
     */
    public static byte[] request(long leftNanos) {
        return new ByteWriter().int64(leftNanos).bool(true).toByteArray();
    }

    public byte[] encode() {
        return new ByteWriter()
                .int8(NEEDS_CUT)
                .rest(catalogue.forClients().encode())
                .toByteArray();
    }

    public static GroupCatalogueResponse decode(byte[] bytes) throws MalformedException {
        boolean needsCut = bytes.length > 0 && bytes[0] == NEEDS_CUT;
        return new GroupCatalogueResponse(
                GroupCatalogueState.decode(Arrays.copyOfRange(bytes, needsCut ? 1 : 0, bytes.length)));
    }
}
