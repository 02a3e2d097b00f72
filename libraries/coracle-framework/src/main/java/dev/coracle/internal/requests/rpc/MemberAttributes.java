package dev.coracle.internal.requests.rpc;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import dev.coracle.internal.foundation.world.Caller;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * The response to {@link MemberRpcs#MEMBERS}. Only a request with a receiver gets the responding member's attributes, so
 * that pings stay small. Older releases never send them.
 *
 * @param responder the responding member's ID, or 0 if the attributes are absent
 */
public record MemberAttributes(MemberList list, long responder, Map<String, String> values) {
    public static final WireFormat<Map<String, String>> VALUES =
            WireFormat.mapOf("attributes", WireFormat.text("name"), WireFormat.text("value"));

    static final WireFormat<MemberAttributes> FORMAT =
            new WireFormat<>(MemberAttributes::write, MemberAttributes::read);

    /** Requests a member's attributes. The future fails with an {@link IOException} unless that member responds. */
    public static CompletableFuture<Map<String, String>> ask(
            Caller caller, long clusterId, long id, String address, Duration timeout) {
        return MemberRpcs.MEMBERS
                .call(caller, clusterId, address, new MemberRpcs.Receiver(id), timeout)
                .thenApply(MemberAttributes::values)
                .exceptionallyCompose(error -> CompletableFuture.failedFuture(new IOException(
                        MemberIds.nameOf(id) + " has not sent its attributes: " + RpcClientUtils.text(error),
                        RpcClientUtils.cause(error))));
    }

    private void write(ByteWriter out) {
        list.write(out);
        if (responder != 0) {
            VALUES.write(new TreeMap<>(values), out.int64(responder));
        }
    }

    private static MemberAttributes read(ByteReader in) throws MalformedException {
        MemberList list = MemberList.read(in);
        return in.hasMore()
                ? new MemberAttributes(list, in.int64("responder"), VALUES.read(in))
                : new MemberAttributes(list, 0, Map.of());
    }
}
