package dev.coracle.transport.http;

import dev.coracle.codec.CodecException;
import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.raft.Message;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The frame format of the stream for general messages: an eight-byte big-endian length, followed by the message. */
final class MessageFrameCodec {
    private MessageFrameCodec() {}

    static final class Encoder extends FrameEncoder {
        private final ProtobufCodec<Message> codec;

        Encoder(ProtobufCodec<Message> codec) {
            this.codec = codec;
        }

        @Override
        void encode(Message message, int sizeBytes, ByteBuf out) {
            out.writeLong(sizeBytes);
            write(codec, message, sizeBytes, out);
        }

        @Override
        void encodeLinkHeartbeat(ByteBuf out) {
            encode(LINK_HEARTBEAT, codec.sizeOf(LINK_HEARTBEAT), out);
        }
    }

    static final class Decoder extends FrameDecoder {
        private final ProtobufCodec<Message> codec;
        private boolean atLength = true;

        Decoder(ProtobufCodec<Message> codec, int maxFrameBytes) {
            super(Long.BYTES, maxFrameBytes);
            this.codec = codec;
        }

        @Override
        int take(ByteBuffer piece, List<Message> out) throws CodecException {
            atLength = !atLength;
            if (!atLength) {
                return length(piece, "message", 0);
            }
            Message message = codec.decode(piece);
            if (!FrameEncoder.isLinkHeartbeat(message)) {
                out.add(message);
            }
            return Long.BYTES;
        }
    }

    /** Decodes the single Raft message at the start of an HTTP body, and leaves the rest of the body unread. */
    static final class HeadDecoder extends FrameDecoder {
        private final ProtobufCodec<Message> codec;
        private final List<Message> decoded = new ArrayList<>(1);
        private boolean atLength = true;

        HeadDecoder(ProtobufCodec<Message> codec, int maxFrameBytes) {
            super(Long.BYTES, maxFrameBytes);
            this.codec = codec;
        }

        /**
         * Consumes bytes from the buffer up to the end of the message. Returns the decoded message, or {@code null} if
         * more bytes are needed.
         */
        @Nullable
        Message decode(ByteBuf in) throws CodecException {
            decode(in, decoded);
            return decoded.isEmpty() ? null : decoded.get(0);
        }

        @Override
        int take(ByteBuffer piece, List<Message> out) throws CodecException {
            if (atLength) {
                atLength = false;
                return length(piece, "message", 0);
            }
            out.add(codec.decode(piece));
            return STOP;
        }
    }
}
