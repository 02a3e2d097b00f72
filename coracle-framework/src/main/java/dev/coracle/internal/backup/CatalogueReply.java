package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.catalogue.CatalogueState;
import java.util.Arrays;

/**
 * The reply to {@code CallKind.CATALOGUE}. Without effects it is the catalogue alone, which clients of all releases read.
 *
 * @param hasEffects whether a backup of several groups must be a {@link ConsistentBackup}
 */
public record CatalogueReply(CatalogueState catalogue, boolean hasEffects) {
    /** Precedes the catalogue. No catalogue has this version. */
    private static final byte HAS_EFFECTS = (byte) 0x80;

    /** Older clients send only the time. */
    public static byte[] request(long leftNanos) {
        return new ByteWriter().int64(leftNanos).bool(true).toByteArray();
    }

    public byte[] encode() {
        byte[] bytes = catalogue.forClients().encode();
        return hasEffects ? new ByteWriter().int8(HAS_EFFECTS).rest(bytes).toByteArray() : bytes;
    }

    public static CatalogueReply decode(byte[] bytes) throws MalformedException {
        boolean hasEffects = bytes.length > 0 && bytes[0] == HAS_EFFECTS;
        return new CatalogueReply(
                CatalogueState.decode(Arrays.copyOfRange(bytes, hasEffects ? 1 : 0, bytes.length)), hasEffects);
    }
}
