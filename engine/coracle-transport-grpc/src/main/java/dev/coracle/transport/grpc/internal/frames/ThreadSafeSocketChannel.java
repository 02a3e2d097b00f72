package dev.coracle.transport.grpc.internal.frames;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** A socket channel to which any thread can write directly, bypassing the event loop that reads from it. */
public final class ThreadSafeSocketChannel extends NioSocketChannel {
    /** The minimum and initial size of the read buffer. */
    private static final int MIN_READ_BYTES = 16 << 10;

    private static final int MAX_READ_BYTES = 256 << 10;

    /** Creates an unconnected socket. */
    public ThreadSafeSocketChannel() {
        useLargeReadBuffers();
    }

    /** Wraps an accepted socket. */
    public ThreadSafeSocketChannel(Channel listening, SocketChannel socket) {
        super(listening, socket);
        useLargeReadBuffers();
    }

    /**
     * Sets a larger minimum size for the read buffer. By default, Netty shrinks the buffer after small messages, and
     * the next large message then needs two reads.
     */
    private void useLargeReadBuffers() {
        config().setRecvByteBufAllocator(
                        new AdaptiveRecvByteBufAllocator(MIN_READ_BYTES, MIN_READ_BYTES, MAX_READ_BYTES));
    }

    /**
     * Writes as many bytes as the socket accepts without blocking. Must not be called while Netty has queued writes for
     * this channel.
     */
    void write(ByteBuffer source) throws IOException {
        javaChannel().write(source);
    }
}
