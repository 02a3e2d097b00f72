package dev.coracle.transport.grpc.internal.frames;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** A socket to which any thread may write, beside the one that reads from it. */
public final class SharedSocket extends NioSocketChannel {
    /** What one read takes at least, and at first. */
    private static final int READ_BYTES = 16 << 10;

    private static final int MOST_READ_BYTES = 256 << 10;

    /** One that is to be connected. */
    public SharedSocket() {
        readMuchAtOnce();
    }

    /** One that a listening socket has accepted. */
    public SharedSocket(Channel listening, SocketChannel socket) {
        super(listening, socket);
        readMuchAtOnce();
    }

    /** By default a channel that gets small messages reads so little at once that the next longer one takes two reads. */
    private void readMuchAtOnce() {
        config().setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(READ_BYTES, READ_BYTES, MOST_READ_BYTES));
    }

    /** Writes as much as the system takes at once. Not to be called while the channel has something to write. */
    void write(ByteBuffer source) throws IOException {
        javaChannel().write(source);
    }
}
