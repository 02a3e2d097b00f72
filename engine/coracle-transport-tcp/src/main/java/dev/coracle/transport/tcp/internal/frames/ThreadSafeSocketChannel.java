package dev.coracle.transport.tcp.internal.frames;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * A socket channel to which any thread can write directly, bypassing the event loop that reads from it. It holds direct
 * memory only during a read or write, because a container may allow as little as 10 MiB for all connections.
 */
public final class ThreadSafeSocketChannel extends NioSocketChannel {
    /** The minimum and initial size of the read buffer. */
    private static final int MIN_READ_BYTES = 16 << 10;

    private static final int MAX_READ_BYTES = 128 << 10;

    static final int MAX_WRITE_BYTES = 128 << 10;

    /** Allocates on the heap, because a TLS handler keeps the buffer of an incomplete record. */
    static final ByteBufAllocator ALLOCATOR = new Allocator(false);

    private static final ByteBufAllocator DIRECT_ALLOCATOR = new Allocator(true);

    /** Direct buffers for writes. Given a heap buffer, the JDK would keep a direct one for each thread that writes. */
    private static final Deque<ByteBuffer> WRITE_BUFFERS = new ConcurrentLinkedDeque<>();

    /** One arena with chunks of 256 KiB. Netty's default allocator reserves several MiB for each thread. */
    private static final class Allocator extends PooledByteBufAllocator {
        Allocator(boolean direct) {
            super(direct, 1, direct ? 1 : 0, 8 << 10, 5, 0, 0, false);
        }

        @Override
        public ByteBuf ioBuffer(int initialCapacity) {
            return buffer(initialCapacity);
        }

        /** Keeps Netty from copying queued writes to direct memory. */
        @Override
        public boolean isDirectBufferPooled() {
            return false;
        }
    }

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

    /** Reads into direct memory, which saves a copy. The channel's handlers must not keep the buffers. */
    void useDirectReads() {
        config().setAllocator(DIRECT_ALLOCATOR);
    }

    /**
     * Writes as many bytes as the socket accepts without blocking. Must not be called while Netty has queued writes for
     * this channel.
     */
    void write(ByteBuffer source) throws IOException {
        ByteBuffer direct = takeWriteBuffer();
        try {
            do {
                fill(direct.clear(), source);
                source.position(source.position() + javaChannel().write(direct.flip()));
            } while (source.hasRemaining() && !direct.hasRemaining());
        } finally {
            WRITE_BUFFERS.addFirst(direct);
        }
    }

    /** Writes Netty's queued bytes, which stay on the heap until the socket accepts them. */
    @Override
    protected void doWrite(ChannelOutboundBuffer queued) throws Exception {
        ByteBuffer direct = takeWriteBuffer();
        try {
            do {
                direct.clear();
                queued.forEachFlushedMessage(piece -> fill(direct, ((ByteBuf) piece).nioBuffer()));
                queued.removeBytes(javaChannel().write(direct.flip()));
            } while (!queued.isEmpty() && !direct.hasRemaining());
        } finally {
            WRITE_BUFFERS.addFirst(direct);
        }
        if (queued.isEmpty()) {
            clearOpWrite();
        } else {
            setOpWrite();
        }
    }

    private static ByteBuffer takeWriteBuffer() {
        ByteBuffer direct = WRITE_BUFFERS.pollFirst();
        return direct == null ? ByteBuffer.allocateDirect(MAX_WRITE_BYTES) : direct;
    }

    /** Copies as many bytes as fit, without consuming them. Returns whether more would fit. */
    private static boolean fill(ByteBuffer target, ByteBuffer source) {
        int count = Math.min(source.remaining(), target.remaining());
        target.put(target.position(), source, source.position(), count).position(target.position() + count);
        return target.hasRemaining();
    }
}
