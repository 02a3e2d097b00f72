package dev.coracle.codec.raftify;

import dev.coracle.codec.Codec;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.Presence;
import dev.coracle.codec.ProtobufReader;
import dev.coracle.codec.ProtobufWriter;
import java.io.IOException;

/**
 * The response to raftify's {@code GetPeers} call.
 *
 * @param peersJson a JSON object that maps each node ID to an object with {@code addr}, {@code initial_role} and
 *     {@code client_tls_config}
 */
public record GetPeersResponse(String peersJson) {
    /** The protobuf (proto3) codec for this message. */
    public static final Codec<GetPeersResponse> CODEC = new Codec<>(Presence.IMPLICIT) {
        @Override
        protected void write(GetPeersResponse response, ProtobufWriter out) throws IOException {
            out.string(1, response.peersJson());
        }

        @Override
        protected GetPeersResponse read(ProtobufReader in) throws CodecException {
            String peersJson = "";
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> peersJson = in.string("GetPeersResponse.peers_json");
                    default -> in.skip();
                }
            }
            return new GetPeersResponse(peersJson);
        }
    };
}
