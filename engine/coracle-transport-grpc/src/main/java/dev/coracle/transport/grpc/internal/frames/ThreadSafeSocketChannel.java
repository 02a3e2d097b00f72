package dev.coracle.transport.grpc.internal.frames;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * A socket channel to which any thread can write directly, bypassing the event loop that reads from it. It uses little
 * direct memory, because a container may allow as little as 10 MiB.
 */
public final class ThreadSafeSocketChannel extends NioSocketChannel {
    /** The minimum and initial size of the read buffer. */
    private static final int MIN_READ_BYTES = 16 << 10;

    private static final int MAX_READ_BYTES = 128 << 10;

    static final int MAX_WRITE_BYTES = 128 << 10;

    /** One arena with chunks of 1 MiB. Netty's default allocator reserves several MiB for each thread. */
    static final ByteBufAllocator ALLOCATOR = new PooledByteBufAllocator(true, 1, 1, 8 << 10, 7, 0, 0, false);

    /** Direct buffers for writes. Given a heap buffer, the JDK would keep a direct one for each thread that writes. */
    private static final Deque<ByteBuffer> WRITE_BUFFERS = new ConcurrentLinkedDeque<>();

    /** Creates an unconnected socket. */
    public ThreadSafeSocketChannel() {
        configure();
    }

    /** Wraps an accepted socket. */
    public ThreadSafeSocketChannel(Channel listening, SocketChannel socket) {
        super(listening, socket);
        configure();
    }

    private void configure() {
        config().setAllocator(ALLOCATOR);
        // By default, Netty shrinks the read buffer after small messages, and the next large one then needs two reads.
        config().setRecvByteBufAllocator(
                        new AdaptiveRecvByteBufAllocator(MIN_READ_BYTES, MIN_READ_BYTES, MAX_READ_BYTES));
    }

    /**
     * Writes as many bytes as the socket accepts without blocking. Must not be called while Netty has queued writes for
     * this channel.
     */
    void write(ByteBuffer source) throws IOException {
        ByteBuffer direct = WRITE_BUFFERS.pollFirst();
        if (direct == null) {
            direct = ByteBuffer.allocateDirect(MAX_WRITE_BYTES);
        }
        try {
            do {
                int count = Math.min(source.remaining(), MAX_WRITE_BYTES);
                direct.clear().limit(count).put(0, source, source.position(), count);
                source.position(source.position() + javaChannel().write(direct));
            } while (source.hasRemaining() && !direct.hasRemaining());
        } finally {
            WRITE_BUFFERS.addFirst(direct);
        }
    }
}
