package dev.coracle.internal.hosts.backup;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;

/** Encodes the request for the catalogue of groups, and its response. Both have a fixed byte that release 10 also sends. */
public final class CatalogueRpcCodec {
    private static final byte RESPONSE_PREFIX = (byte) 0x80;

    private CatalogueRpcCodec() {}

    public static byte[] request(long leftNanos) {
        return new ByteWriter().int64(leftNanos).bool(true).toByteArray();
    }

    public static byte[] response(GroupCatalogueState catalogue) {
        return new ByteWriter()
                .int8(RESPONSE_PREFIX)
                .rest(catalogue.forClients().encode())
                .toByteArray();
    }

    public static GroupCatalogueState decodeResponse(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        ByteReader.require((byte) in.int8("prefix") == RESPONSE_PREFIX, "prefix", "the host's release is too old");
        return GroupCatalogueState.decode(in.rest());
    }
}
