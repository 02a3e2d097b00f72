package dev.coracle.internal.hosts.backup;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;

/** Encodes the request for the catalogue of groups, and its response. Both have a fixed byte that release 10 also sends. */
public final class CatalogueRpcCodec {
    private static final byte RESPONSE_PREFIX = (byte) 0x80;

    public static final WireFormat<Long> REQUEST =
            new WireFormat<>((leftNanos, out) -> out.int64(leftNanos).bool(true), in -> in.int64("leftNanos"));

    public static final WireFormat<GroupCatalogueState> RESPONSE = new WireFormat<>(
            (catalogue, out) ->
                    out.int8(RESPONSE_PREFIX).rest(catalogue.forClients().encode()),
            in -> {
                ByteReader.require(
                        (byte) in.int8("prefix") == RESPONSE_PREFIX, "prefix", "the host's release is too old");
                return GroupCatalogueState.decode(in.rest());
            });

    private CatalogueRpcCodec() {}
}
