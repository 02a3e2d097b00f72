package dev.coracle.transport.grpc.internal.wire;

import dev.coracle.codec.Codec;
import dev.coracle.codec.CodecException;
import dev.coracle.codec.Presence;
import dev.coracle.codec.ProtobufReader;
import dev.coracle.codec.ProtobufWriter;
import java.io.IOException;

/**
 * The reply to a {@link SnapshotHead}, which states how much of the snapshot the receiver already has. A second one
 * acknowledges that the snapshot is stored and its message delivered to the node.
 *
 * @param handshake acceptance, or the reason for the refusal
 * @param heldBytes the length of the prefix that the receiver has
 * @param checksum the CRC32C of that prefix
 */
public record SnapshotReply(HandshakeReply handshake, long heldBytes, long checksum) {
    public static final Codec<SnapshotReply> CODEC = new Codec<>(Presence.IMPLICIT) {
        @Override
        protected void write(SnapshotReply reply, ProtobufWriter out) throws IOException {
            out.message(1, HandshakeReply.CODEC, reply.handshake);
            out.uint64(2, reply.heldBytes);
            out.uint64(3, reply.checksum);
        }

        @Override
        protected SnapshotReply read(ProtobufReader in) throws CodecException {
            HandshakeReply handshake = null;
            long heldBytes = 0;
            long checksum = 0;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> handshake = in.message(HandshakeReply.CODEC, "SnapshotReply.handshake");
                    case 2 -> heldBytes = in.counter("SnapshotReply.held_bytes");
                    case 3 -> checksum = in.uint64("SnapshotReply.checksum");
                    default -> in.skip();
                }
            }
            if (handshake == null) {
                throw in.malformed("SnapshotReply.handshake", "the field is required");
            }
            return new SnapshotReply(handshake, heldBytes, checksum);
        }
    };
}
