package dev.coracle.transport.tcp.internal.wire;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.Presence;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.codec.internal.ProtobufReader;
import dev.coracle.codec.internal.ProtobufWriter;
import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.spi.Handshake;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The first message of a snapshot transfer, which contains the sender's handshake, the Raft message and the size of the
 * data.
 *
 * @param group the ID of the snapshot's Raft group in a transfer between multi-group hosts; otherwise 0, because the
 *     handshake contains the group ID
 */
public record SnapshotHead(Handshake handshake, Message message, long sizeBytes, long group) {
    /**
     * The codec for a {@code SnapshotHead}. It encodes the Raft message with the given message codec, which determines
     * the wire format (dialect).
     */
    public static final class Format extends ProtobufCodec<SnapshotHead> {
        private final ProtobufCodec<Message> codec;

        public Format(ProtobufCodec<Message> codec) {
            super(Presence.IMPLICIT);
            this.codec = codec;
        }

        @Override
        protected void write(SnapshotHead head, ProtobufWriter out) throws IOException {
            out.message(1, HandshakeCodec.INSTANCE, head.handshake);
            out.message(2, codec, head.message);
            out.uint64(3, head.sizeBytes);
            out.uint64(4, head.group);
        }

        @Override
        protected SnapshotHead read(ProtobufReader in) throws CodecException {
            @Nullable Handshake handshake = null;
            @Nullable Message message = null;
            long sizeBytes = 0;
            long group = 0;
            for (int number = in.next(); number != 0; number = in.next()) {
                switch (number) {
                    case 1 -> handshake = in.message(HandshakeCodec.INSTANCE, "SnapshotHead.handshake");
                    case 2 -> message = in.message(codec, "SnapshotHead.message");
                    case 3 -> sizeBytes = in.counter("SnapshotHead.size_bytes");
                    case 4 -> group = in.uint64("SnapshotHead.group");
                    default -> in.skip();
                }
            }
            if (handshake == null) {
                throw in.malformed("SnapshotHead.handshake", "the field is required");
            }
            if (message == null) {
                throw in.malformed("SnapshotHead.message", "the field is required");
            }
            return new SnapshotHead(handshake, message, sizeBytes, group);
        }
    }
}
