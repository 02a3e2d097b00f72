package dev.coracle.codec.raftify;

import dev.coracle.codec.Codec;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.Presence;
import dev.coracle.codec.ProtobufReader;
import dev.coracle.codec.ProtobufWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * The response to a raftify proposal, which {@link ProposeArgs} requests.
 *
 * @param error the error message, or an empty string on success; invalid UTF-8 is replaced
 */
public record ProposeResponse(String error) {
    /** The protobuf (proto3) codec for this message. */
    public static final Codec<ProposeResponse> CODEC = new Codec<>(Presence.IMPLICIT) {
        @Override
        protected void write(ProposeResponse response, ProtobufWriter out) throws IOException {
            out.bytes(1, response.error().getBytes(StandardCharsets.UTF_8));
        }

        @Override
        protected ProposeResponse read(ProtobufReader in) throws CodecException {
            String error = "";
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> error = new String(in.bytes("ProposeResponse.error"), StandardCharsets.UTF_8);
                    default -> in.skip();
                }
            }
            return new ProposeResponse(error);
        }
    };
}
