package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.catalogue.GroupCatalogueState;
import java.util.Arrays;

/**
 * A host's response to a request for the catalogue of groups. If {@code needsCut} is false, only the catalogue is
 * encoded, so that clients of all releases can read the response.
 *
 * @param needsCut whether a backup must be coordinated across the groups by a {@link ConsistentBackupWriter}. This is
 *     the case if the groups have effects, or may be created and deleted at run time
 */
public record GroupCatalogueResponse(GroupCatalogueState catalogue, boolean needsCut) {
    /**
     * The first byte of the encoded response if the backup must be coordinated across groups ({@code needsCut}).
     * Otherwise the response starts with the catalogue's version byte, which never has this value.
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
        byte[] bytes = catalogue.forClients().encode();
        return needsCut ? new ByteWriter().int8(NEEDS_CUT).rest(bytes).toByteArray() : bytes;
    }

    public static GroupCatalogueResponse decode(byte[] bytes) throws MalformedException {
        boolean needsCut = bytes.length > 0 && bytes[0] == NEEDS_CUT;
        return new GroupCatalogueResponse(
                GroupCatalogueState.decode(Arrays.copyOfRange(bytes, needsCut ? 1 : 0, bytes.length)), needsCut);
    }
}
