package dev.coracle.transport.http;

import dev.coracle.codec.internal.ProtobufCodec;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Check;
import dev.coracle.raft.Message;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import java.io.IOException;

/** Encodes messages as the frames of one stream. Each connection needs a new encoder. */
abstract class FrameEncoder {
    /**
     * The keepalive that is sent on an idle stream, so that the reader does not time out. Its sender and receiver are
     * 0.
     */
    static final Message LINK_HEARTBEAT = new Message.Heartbeat(0, 0, 0, 0, Bytes.EMPTY);

    /**
     * Appends a message's frame to the buffer.
     *
     * @param sizeBytes the encoded size of the message
     */
    abstract void encode(Message message, int sizeBytes, ByteBuf out);

    /** Appends an encoded keepalive ({@link #LINK_HEARTBEAT}) to the buffer. */
    abstract void encodeLinkHeartbeat(ByteBuf out);

    /** Appends a value to the buffer, given its encoded size. */
    static <T> void write(ProtobufCodec<T> codec, T value, int sizeBytes, ByteBuf out) {
        out.ensureWritable(sizeBytes);
        try {
            codec.measure(value).writeTo(new ByteBufOutputStream(out));
        } catch (IOException e) {
            throw Check.unreachable("the size was counted and there was room: " + e.getMessage());
        }
    }

    /** Checks whether a message is a stream keepalive rather than a leader's Raft heartbeat. */
    static boolean isLinkHeartbeat(Message message) {
        return message instanceof Message.Heartbeat && message.from() == 0 && message.to() == 0;
    }
}
