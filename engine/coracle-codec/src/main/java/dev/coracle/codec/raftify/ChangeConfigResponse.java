package dev.coracle.codec.raftify;

import dev.coracle.codec.Codec;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.Presence;
import dev.coracle.codec.ProtobufReader;
import dev.coracle.codec.ProtobufWriter;
import dev.coracle.raft.Bytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The response to a raftify (Rust) membership change, which {@link ChangeConfigArgs} requests.
 *
 * @param resultType the outcome. Check {@code error} first, because raftify reports success even for a failure
 * @param assignedIds the IDs of the changed members
 * @param peers the resulting members, encoded as {@link dev.coracle.codec.Peers}. Always set this field when responding
 *     to raftify, which panics without it. In raftify's own response to a removal, it is empty
 * @param error the error message, or an empty string; invalid UTF-8 is replaced
 */
public record ChangeConfigResponse(
        ChangeConfigResultType resultType, List<Long> assignedIds, Bytes peers, String error) {
    /** The protobuf (proto3) codec for this message. */
    public static final Codec<ChangeConfigResponse> CODEC = new Codec<>(Presence.IMPLICIT) {
        @Override
        protected void write(ChangeConfigResponse response, ProtobufWriter out) throws IOException {
            out.uint64(1, response.resultType().ordinal());
            out.uint64s(2, response.assignedIds());
            out.bytes(3, response.peers());
            out.bytes(4, response.error().getBytes(StandardCharsets.UTF_8));
        }

        @Override
        protected ChangeConfigResponse read(ProtobufReader in) throws CodecException {
            ChangeConfigResultType resultType = ChangeConfigResultType.SUCCESS;
            List<Long> assignedIds = new ArrayList<>();
            Bytes peers = Bytes.EMPTY;
            String error = "";
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 ->
                        resultType = in.constant(ChangeConfigResultType.values(), "ChangeConfigResponse.result_type");
                    case 2 -> in.uint64s(assignedIds, "ChangeConfigResponse.assigned_ids");
                    case 3 -> peers = Bytes.of(in.bytes("ChangeConfigResponse.peers"));
                    case 4 -> error = new String(in.bytes("ChangeConfigResponse.error"), StandardCharsets.UTF_8);
                    default -> in.skip();
                }
            }
            return new ChangeConfigResponse(resultType, assignedIds, peers, error);
        }
    };

    /** Creates a response with an unmodifiable copy of the IDs. */
    public ChangeConfigResponse {
        assignedIds = List.copyOf(assignedIds);
    }
}
