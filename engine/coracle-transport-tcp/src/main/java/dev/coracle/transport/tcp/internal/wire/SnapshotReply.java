package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import java.io.IOException;

/**
 * The receiver's response in a snapshot transfer, which is sent twice. The first response answers the
 * {@link SnapshotHead}, and states how much of the snapshot the receiver already has. The second acknowledges that the
 * snapshot has been stored and delivered to the node.
 *
 * @param handshake whether the transfer is accepted, and the reason if it is refused
 * @param heldBytes the number of bytes, from the start of the snapshot, that the receiver already has
 * @param checksum the CRC32C of those bytes
 */
public record SnapshotReply(HandshakeReply handshake, long heldBytes, long checksum) {
    public static final ProtobufCodec<SnapshotReply> CODEC = new ProtobufCodec<>(Presence.IMPLICIT) {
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
