package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.catalogue.CatalogueState;
import java.util.Arrays;

/**
 * The reply to {@code CallKind.CATALOGUE}. Without the flag it is the catalogue alone, which clients of all releases read.
 *
 * @param needsCut whether a backup must be a {@link ConsistentBackup}, since the groups have effects, or come and go
 */
public record CatalogueReply(CatalogueState catalogue, boolean needsCut) {
    /** Precedes the catalogue. No catalogue has this version. */
    private static final byte NEEDS_CUT = (byte) 0x80;

    /** Older clients send only the time. */
    public static byte[] request(long leftNanos) {
        return new ByteWriter().int64(leftNanos).bool(true).toByteArray();
    }

    public byte[] encode() {
        byte[] bytes = catalogue.forClients().encode();
        return needsCut ? new ByteWriter().int8(NEEDS_CUT).rest(bytes).toByteArray() : bytes;
    }

    public static CatalogueReply decode(byte[] bytes) throws MalformedException {
        boolean needsCut = bytes.length > 0 && bytes[0] == NEEDS_CUT;
        return new CatalogueReply(
                CatalogueState.decode(Arrays.copyOfRange(bytes, needsCut ? 1 : 0, bytes.length)), needsCut);
    }
}
