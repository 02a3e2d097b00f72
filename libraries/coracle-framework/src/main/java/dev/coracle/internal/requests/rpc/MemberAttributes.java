package dev.coracle.internal.requests.rpc;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.world.Caller;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * A response to {@link CallKind#MEMBERS} that is followed by the responding member's attributes. Only a request with a
 * {@linkplain ReceiverIdCheck receiver ID} gets them, so that pings stay small. Older releases ignore that ID.
 *
 * @param responder the responding member's ID, or 0 if it runs an older release
 */
public record MemberAttributes(MemberList list, long responder, Map<String, String> values) {
    /** Requests a member's attributes. The future fails with an {@link IOException} unless that member responds. */
    public static CompletableFuture<Map<String, String>> ask(
            Caller caller, long clusterId, long id, String address, Duration timeout) {
        return request(caller, clusterId, id, address, timeout)
                .thenApply(MemberAttributes::values)
                .exceptionallyCompose(error -> CompletableFuture.failedFuture(new IOException(
                        MemberIds.nameOf(id) + " has not sent its attributes: " + RpcClientUtils.text(error),
                        RpcClientUtils.cause(error))));
    }

    /** Calls the member with the given ID, or any member at the address if the ID is 0. */
    public static CompletableFuture<MemberAttributes> request(
            Caller caller, long clusterId, long id, String address, Duration timeout) {
        byte[] request = ReceiverIdCheck.append(new ByteWriter(), id);
        return RpcClientUtils.send(caller, clusterId, address, CallKind.MEMBERS, request, timeout)
                .thenApply(RpcClientUtils.decoding(address, MemberAttributes::decode));
    }

    public byte[] encode() {
        return write(values, new ByteWriter().rest(list.encode()).int64(responder))
                .toByteArray();
    }

    static MemberAttributes decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        MemberList list = MemberList.read(in);
        return in.hasMore()
                ? new MemberAttributes(list, in.int64("responder"), read(in))
                : new MemberAttributes(list, 0, Map.of());
    }

    public static ByteWriter write(Map<String, String> values, ByteWriter out) {
        out.int32(values.size());
        values.forEach((name, value) -> out.text(name).text(value));
        return out;
    }

    public static Map<String, String> read(ByteReader in) throws MalformedException {
        Map<String, String> values = new TreeMap<>();
        for (int i = in.count("attributes", 2 * Integer.BYTES); i > 0; i--) {
            values.put(in.text("name"), in.text("value"));
        }
        return Collections.unmodifiableMap(values);
    }
}
