package dev.coracle.transport.grpc.internal.frames;

import com.google.protobuf.CodedOutputStream;
import dev.coracle.transport.grpc.internal.support.Logs;
import dev.coracle.transport.grpc.internal.wire.Payload;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection between two of our own nodes that carries one call without gRPC. The opener says which by {@link #PREFACE},
 * {@link #CALLS} or {@link #SNAPSHOT}, then both sides send frames: a byte that tells the kind, four with the length, and so many bytes.
 *
 * <p>A frame is written to the socket by the thread that sends it, so that no other one has to be woken. What the socket
 * does not take at once is left to the network's thread, and so is all that follows until that has gone. Under TLS that
 * thread writes everything.
 */
public final class FrameConnection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(Logs.LOGGER_NAME);

    /** What the opener of a stream of messages says first: a name, and a number for what follows. */
    public static final byte[] PREFACE = "Coracle\1".getBytes(StandardCharsets.US_ASCII);

    /** The same for requests. */
    public static final byte[] CALLS = "Coracle\2".getBytes(StandardCharsets.US_ASCII);

    /** The same for a snapshot. */
    public static final byte[] SNAPSHOT = "Coracle\3".getBytes(StandardCharsets.US_ASCII);

    /** A message of the call. */
    static final byte MESSAGE = 0;

    /** The sender's last word. The opener's is empty; the other one's tells how the call ended. */
    static final byte END = 1;

    /** The IP address on which the opener listens, in 4 or 16 bytes. Older versions skip it. */
    static final byte LOCATION = 2;

    private static final int HEAD_BYTES = 5;

    /** The largest buffer that is kept between frames. */
    private static final int KEPT_BYTES = 64 << 10;

    /** How much room is made for the first long frame before more of it has come. */
    private static final int TRUSTED_BYTES = 64 << 10;

    /** How long the other side may take to close a connection that was ended here. */
    private static final int PATIENCE_SECONDS = 10;

    /** How much may wait for the socket before messages wait in their own queue, where they are bounded. */
    private static final int READY_BYTES = 256 << 10;

    /** Hears what happens, on one thread at a time. */
    interface Receiver {
        /** A frame, in order; messages only as far as they were asked for. */
        void onFrame(byte kind, byte[] bytes);

        /** The socket takes more again. */
        void onReady();

        /** Nothing comes any more; the receiver closes the connection if it still stands. */
        void onClosed(String trouble);
    }

    private record Frame(byte kind, byte[] bytes) {}

    private final Receiver receiver;
    private final int maxFrameBytes;
    private final AtomicInteger requested = new AtomicInteger();

    /** Bytes that the network's thread has yet to write. */
    private final AtomicLong waitingBytes = new AtomicLong();

    // Guarded by this.
    private byte[] buffer = {};

    /** What is sent before the connection stands; null once it does. */
    private @Nullable ByteBuf early;

    private @Nullable SharedSocket socket;

    /** Whether the network's thread alone writes, as it encrypts. */
    private boolean encrypted;

    /** Whether nothing more is sent. Written under the lock. */
    private volatile boolean closed;

    // The network's thread's.
    private final byte[] head = new byte[HEAD_BYTES];
    private int headBytes;
    private byte[] body = {};
    private int bodyBytes;

    /** The longest frame that has come, and so what the next one may be taken to be. */
    private int trustedBytes = TRUSTED_BYTES;

    private final ArrayDeque<Frame> arrived = new ArrayDeque<>();
    private boolean delivering;

    /** Whether the other side's last word has come. What follows that is not looked at. */
    private boolean ended;

    /** Why the connection is gone; null as long as it is not. */
    private @Nullable String trouble;

    private boolean told;

    private FrameConnection(Receiver receiver, int maxFrameBytes, @Nullable ByteBuf early) {
        this.receiver = receiver;
        this.maxFrameBytes = maxFrameBytes;
        this.early = early;
    }

    /** A connection that is about to be opened. */
    static FrameConnection opening(Receiver receiver, byte[] preface, int maxFrameBytes) {
        return new FrameConnection(receiver, maxFrameBytes, Unpooled.buffer().writeBytes(preface));
    }

    /** A connection that another node has opened, behind its preface. */
    static FrameConnection accepted(Receiver receiver, int maxFrameBytes) {
        return new FrameConnection(receiver, maxFrameBytes, null);
    }

    /** Asks for one more message. Any thread may call. */
    void request() {
        requested.incrementAndGet();
        SharedSocket known = socket();
        if (known != null && known.eventLoop().inEventLoop()) {
            deliver();
        } else if (known != null) {
            later(known, this::deliver);
        }
    }

    /** Runs a task on the network's thread, unless that has ended, and with it the connection. */
    private static void later(SharedSocket known, Runnable task) {
        try {
            known.eventLoop().execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("a connection with frames has ended before: {}", e.toString());
        }
    }

    /** Tells whether more should be sent now. */
    boolean isReady() {
        return !closed && waitingBytes.get() < READY_BYTES;
    }

    /** Sends a frame. Any thread may call; a connection that is closed takes it and does nothing. */
    void send(byte kind, Payload payload) {
        boolean pending;
        synchronized (this) {
            pending = !closed && write(encode(kind, payload), payload);
        }
        if (!pending) {
            payload.release();
        }
    }

    private ByteBuffer encode(byte kind, Payload payload) {
        int length = payload.size();
        if (HEAD_BYTES + length > buffer.length && HEAD_BYTES + length <= KEPT_BYTES) {
            buffer = new byte[Math.min(KEPT_BYTES, 2 * (HEAD_BYTES + length))];
        }
        byte[] bytes = HEAD_BYTES + length <= buffer.length ? buffer : new byte[HEAD_BYTES + length];
        ByteBuffer frame = ByteBuffer.wrap(bytes, 0, HEAD_BYTES + length);
        frame.put(kind).putInt(length).position(0);
        try {
            CodedOutputStream out = CodedOutputStream.newInstance(bytes, HEAD_BYTES, length);
            payload.writeTo(out);
            out.checkNoSpaceLeft();
        } catch (IOException e) {
            throw new UncheckedIOException("a payload is not as long as it says", e);
        }
        return frame;
    }

    /**
     * Ends the connection when all that was sent has gone. The other side closes it: a socket that is closed with bytes in it
     * that nobody has read takes back what it has sent. Any thread may call.
     */
    synchronized void finish() {
        SharedSocket known = socket;
        if (known != null && !closed) {
            closed = true;
            later(
                    known,
                    () -> known.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(done -> {
                        discard();
                        var unused = known.shutdownOutput();
                    }));
            var unused = known.eventLoop().schedule(this::closeSocket, PATIENCE_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** Reads on, so that the other side's end is seen, and hands on nothing any more. */
    private void discard() {
        if (trouble == null) {
            trouble = "the call has ended";
        }
        arrived.clear();
        deliver();
    }

    /**
     * Closes the connection. The receiver hears of it later, on the network's thread: whoever calls may hold locks that the
     * receiver wants. Any thread may call.
     */
    synchronized void close() {
        closed = true;
        if (socket != null) {
            later(socket, this::closeSocket);
        }
    }

    /** Closes the socket, and drops what nobody has asked for. */
    private void closeSocket() {
        arrived.clear();
        SharedSocket known = socket();
        if (known != null) {
            var unused = known.close();
        }
        deliver();
    }

    private synchronized @Nullable SharedSocket socket() {
        return socket;
    }

    /** Returns true if a rest is left to the network's thread, which then releases the payload. */
    private boolean write(ByteBuffer bytes, Payload payload) {
        SharedSocket known = socket;
        if (known == null) {
            Objects.requireNonNull(early, "a connection that was accepted has its socket")
                    .writeBytes(bytes);
            return false;
        }
        try {
            if (waitingBytes.get() == 0 && !encrypted) {
                known.write(bytes);
            }
            if (!bytes.hasRemaining()) {
                return false;
            }
            // Only the kept buffer is used again.
            ByteBuf rest = bytes.capacity() > KEPT_BYTES ? Unpooled.wrappedBuffer(bytes) : Unpooled.copiedBuffer(bytes);
            waitingBytes.addAndGet(rest.readableBytes());
            // Also on the network's thread itself, whose own writes would overtake those that others have left to it.
            later(known, () -> writeRest(known, rest, payload));
            return true;
        } catch (IOException | OutOfMemoryError e) {
            close();
            LOG.debug("closed the connection to {}: a write failed: {}", known.remoteAddress(), e.toString());
            return false;
        }
    }

    private void writeRest(SharedSocket known, ByteBuf rest, Payload payload) {
        int length = rest.readableBytes();
        known.writeAndFlush(rest).addListener(done -> {
            if (done.isSuccess()) {
                written(length);
            } else {
                // Netty keeps the socket open if it only lacks direct memory. It must be closed before the next queued
                // write, whose bytes the receiver would take for the rest of this frame.
                close();
                var unused = known.close();
            }
            payload.release();
        });
    }

    private void written(int length) {
        long left = waitingBytes.addAndGet(-length);
        if (left < READY_BYTES && left + length >= READY_BYTES) {
            receiver.onReady();
        }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        if (context.channel().isActive()) {
            connected((SharedSocket) context.channel());
        }
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        connected((SharedSocket) context.channel());
    }

    private synchronized void connected(SharedSocket newSocket) {
        socket = newSocket;
        encrypted = newSocket.pipeline().get(SslHandler.class) != null;
        ByteBuf first = early;
        early = null;
        if (closed) {
            later(newSocket, this::closeSocket);
        } else if (first != null) {
            write(first.nioBuffer(), Payload.EMPTY);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            while (in.isReadable() && !ended && trouble == null) {
                read(in);
            }
        } finally {
            in.release();
        }
        deliver();
    }

    /** Takes what belongs to one frame, or less if no more has come. */
    private void read(ByteBuf in) {
        if (headBytes < HEAD_BYTES) {
            int count = Math.min(HEAD_BYTES - headBytes, in.readableBytes());
            in.readBytes(head, headBytes, count);
            headBytes += count;
            if (headBytes < HEAD_BYTES) {
                return;
            }
            body = new byte[Math.min(Math.max(0, length()), trustedBytes)];
            bodyBytes = 0;
        }
        int length = length();
        if (length < 0 || length > maxFrameBytes) {
            trouble = "a frame of " + Integer.toUnsignedString(length) + " bytes is more than the limit of "
                    + maxFrameBytes;
            return;
        }
        int count = Math.min(length - bodyBytes, in.readableBytes());
        if (bodyBytes + count > body.length) {
            body = Arrays.copyOf(body, Math.min(length, Math.max(2 * body.length, bodyBytes + count)));
        }
        in.readBytes(body, bodyBytes, count);
        bodyBytes += count;
        if (bodyBytes == length) {
            trustedBytes = Math.max(trustedBytes, length);
            arrived.add(new Frame(head[0], body));
            ended = head[0] == END;
            headBytes = 0;
            body = new byte[0];
        }
    }

    private int length() {
        return ByteBuffer.wrap(head, 1, HEAD_BYTES - 1).getInt();
    }

    /** Hands on what was asked for, and has the socket wait as long as more than that is here. */
    private void deliver() {
        if (delivering) {
            // What is being handed on asks for more: it follows.
            return;
        }
        delivering = true;
        try {
            for (Frame next = arrived.peek(); next != null && mayHandOn(next); next = arrived.peek()) {
                arrived.remove();
                receiver.onFrame(next.kind, next.bytes);
            }
        } finally {
            delivering = false;
        }
        SharedSocket known = socket();
        if (known != null) {
            known.config().setAutoRead(arrived.isEmpty());
        }
        if (trouble != null && arrived.isEmpty() && !told) {
            told = true;
            receiver.onClosed(trouble);
        }
    }

    private boolean mayHandOn(Frame frame) {
        if (frame.kind != MESSAGE) {
            return true;
        }
        if (requested.get() == 0) {
            return false;
        }
        requested.decrementAndGet();
        return true;
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (trouble == null) {
            trouble = "the connection was closed";
        }
        deliver();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        failed(cause);
    }

    /** The connection has failed, or was not made. The network's thread calls. */
    public void failed(Throwable cause) {
        if (trouble == null) {
            trouble = String.valueOf(cause.getMessage());
        }
        close();
        deliver();
    }
}
