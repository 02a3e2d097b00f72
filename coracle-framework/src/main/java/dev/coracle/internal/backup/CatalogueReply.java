package dev.coracle.internal.backup;

import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.catalogue.CatalogueState;
import java.util.Arrays;

/**
 * The response to {@code CallKind.CATALOGUE}. If {@code needsCut} is false, the encoding is just the catalogue, which
 * clients of all releases can read.
 *
 * @param needsCut whether a backup must be a {@link ConsistentBackup}, because the groups have effects or may be
 *     created and deleted
 */
public record CatalogueReply(CatalogueState catalogue, boolean needsCut) {
    /**
     * The byte that precedes the catalogue if {@code needsCut} is true. It cannot be confused with a catalogue's
     * version byte.
     */
    private static final byte NEEDS_CUT = (byte) 0x80;

    /**
     * Encodes a request for the catalogue. The request has a flag after the timeout, which older clients do not send.
     */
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
