package dev.coracle.transport.tcp.internal.frames;

import dev.coracle.transport.tcp.internal.support.TransportLogging;
import dev.coracle.transport.tcp.internal.tls.TlsFailureMessages;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection between two Coracle nodes that carries one stream of messages. The client selects the service with a
 * preface: {@link #PREFACE}, {@link #CALLS} or {@link #SNAPSHOT}. Then both sides send frames, each with one byte for
 * the kind, four bytes for the length, and the body.
 *
 * <p>The sending thread writes to the socket itself, which saves waking another thread. After a partial write, the
 * event loop writes the remainder and all later frames until its queue is empty. Under TLS the event loop writes
 * everything.
 */
public final class FrameConnection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    /**
     * The first bytes that a client sends on a connection for Raft messages: the protocol's name and a service number.
     */
    public static final byte[] PREFACE = "Coracle\1".getBytes(StandardCharsets.US_ASCII);

    /** The first bytes that a client sends on a connection that carries RPC requests. */
    public static final byte[] CALLS = "Coracle\2".getBytes(StandardCharsets.US_ASCII);

    /** The bytes with which a client begins a connection that transfers a snapshot. */
    public static final byte[] SNAPSHOT = "Coracle\3".getBytes(StandardCharsets.US_ASCII);

    /** The frame type for an ordinary request or response message. */
    static final byte MESSAGE = 0;

    /**
     * The frame type that marks the last frame in each direction. The client's last frame is empty, and the server's
     * contains the status of the call.
     */
    static final byte END = 1;

    /** The kind of frame that carries the client's listening IP address, in 4 or 16 bytes. Older versions skip it. */
    static final byte LOCATION = 2;

    static final int HEADER_BYTES = 5;

    /** The reason that the receiver is given if the connection ended without an error. */
    static final String CLOSED = "the connection was closed";

    /** The number of bytes that are kept of a frame that the receiver has not admitted. */
    private static final int SKIPPED_HEAD_BYTES = 32;

    /** The largest receive buffer that is reused between frames. */
    private static final int MAX_SPARE_BYTES = 2 << 20;

    /** The initial limit on the memory that is allocated for a frame's body before the body has arrived. */
    private static final int INITIAL_ALLOCATION_BYTES = 64 << 10;

    /** How long the peer has to close the connection after this side has shut down its output with {@link #finish}. */
    private static final int LINGER_SECONDS = 10;

    /**
     * The size of the write queue, in bytes, at which the connection reports that it is not ready. Senders then keep
     * further messages in their own bounded queues.
     */
    private static final int READY_BYTES = 256 << 10;

    /** Receives the connection's events, on one thread at a time. */
    interface Receiver {
        /**
         * Called with the next received frame. A message frame is passed on only after the receiver has asked for it by
         * calling {@code request}.
         */
        void onFrame(byte kind, byte[] bytes);

        /**
         * Lets the receiver read a message directly from the connection's buffer, which avoids a copy. The buffer is
         * valid only during this call. Returns false to decline, in which case the message is passed to
         * {@link #onFrame} instead.
         */
        default boolean maybeRead(ByteBuffer message) {
            return false;
        }

        /**
         * Called when a message begins to arrive. If this method returns false, the message is not stored, and only its
         * first bytes are passed to {@link #onSkipped}.
         */
        default boolean admit(int messageBytes) {
            return true;
        }

        default void onSkipped(byte[] head) {}

        /** Called whenever bytes arrive, even if they do not complete a frame. */
        default void onBytes() {}

        /** Called when bytes have arrived that leave a frame incomplete. */
        default void onPartialFrame() {}

        /** Called when the connection can accept more outgoing frames again. */
        void onReady();

        /** No more frames will arrive. The receiver must close the connection if it is still open. */
        void onClosed(String closeReason);
    }

    private record Frame(byte kind, byte[] buffer, int length, boolean skipped) {}

    private final Receiver receiver;
    private final int maxFrameBytes;
    private final AtomicInteger requested = new AtomicInteger();

    /**
     * Whether a received message may be waiting for a call of {@link #request}. The event loop sets this flag before it
     * reads {@link #requested}, and {@code request} reads the flag after incrementing that counter, so no wake-up is
     * lost.
     */
    private volatile boolean awaitsDemand;

    /** The bytes that the event loop has yet to write. */
    private final AtomicLong queuedBytes = new AtomicLong();

    /** A receive buffer that another thread has finished reading and has returned for reuse. */
    private final AtomicReference<byte @Nullable []> recycled = new AtomicReference<>();

    // The state of sending. Guarded by this.
    private final FrameWriter writer = new FrameWriter();

    /** The outgoing bytes that wait until the socket is connected. */
    private final List<ByteBuf> beforeConnect = new ArrayList<>();

    private @Nullable ThreadSafeSocketChannel socket;

    /** Whether TLS is used, so that only the event loop may write. */
    private boolean encrypted;

    /** Whether sending has ended. Written under the lock. */
    private volatile boolean closed;

    // The state of the frame that is being received. Accessed only by the event loop.
    private final byte[] header = new byte[HEADER_BYTES];
    private int headerBytes;
    private byte[] body = {};
    private int bodyBytes;
    private boolean skipping;

    /** A buffer that the receiver has finished with. It is reused for the next frame body that fits. */
    private byte[] spare = {};

    /**
     * The maximum memory that is allocated for a frame's body before the body has arrived. The limit grows to the size
     * of the largest frame received so far.
     */
    private int allocationLimit = INITIAL_ALLOCATION_BYTES;

    private final ArrayDeque<Frame> undelivered = new ArrayDeque<>();
    private boolean delivering;

    /** Whether the peer's {@link #END} frame has arrived. Later bytes are ignored. */
    private boolean endReceived;

    /** Why the connection ended; null while it is open. */
    private @Nullable String closeReason;

    private @Nullable Throwable failure;
    private boolean closeReported;

    private FrameConnection(Receiver receiver, int maxFrameBytes) {
        this.receiver = receiver;
        this.maxFrameBytes = maxFrameBytes;
    }

    /** Creates the client side of a connection whose socket is not connected yet. */
    static FrameConnection opening(Receiver receiver, byte[] preface, int maxFrameBytes) {
        FrameConnection connection = new FrameConnection(receiver, maxFrameBytes);
        connection.beforeConnect.add(Unpooled.wrappedBuffer(preface));
        return connection;
    }

    /** Creates the server side of a connection, after the initial bytes that select the service have been read. */
    static FrameConnection accepted(Receiver receiver, int maxFrameBytes) {
        return new FrameConnection(receiver, maxFrameBytes);
    }

    /** Allows one more incoming message to be delivered to the receiver. Thread-safe. */
    void request() {
        requested.incrementAndGet();
        ThreadSafeSocketChannel channel = awaitsDemand ? socket() : null;
        if (channel != null && channel.eventLoop().inEventLoop()) {
            deliver();
        } else if (channel != null) {
            onEventLoop(channel, this::deliver);
        }
    }

    /** Returns the array of a delivered frame for reuse. Thread-safe. */
    void recycle(byte[] bytes) {
        recycled.set(bytes);
    }

    /**
     * Runs a task on the channel's event loop. Returns false if the loop has terminated, in which case the connection
     * has ended too.
     */
    private static boolean onEventLoop(ThreadSafeSocketChannel channel, Runnable task) {
        try {
            channel.eventLoop().execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            LOG.debug("a frame connection has already ended: {}", e.toString());
            return false;
        }
    }

    /** Returns whether this side has closed the connection, or has finished sending. */
    public boolean isClosed() {
        return closed;
    }

    /** Returns the exception that ended the connection, if any. Called on the event loop. */
    @Nullable
    Throwable failure() {
        return failure;
    }

    /** Whether the connection is open and its write queue is short enough for more frames. */
    boolean isReady() {
        return !closed && queuedBytes.get() < READY_BYTES;
    }

    /** Sends a frame, or discards it if the connection is closed. Thread-safe. */
    void send(byte kind, LazilySerializedPayload payload) {
        boolean pending;
        synchronized (this) {
            pending = !closed && write(kind, payload);
        }
        if (!pending) {
            payload.release();
        }
    }

    /**
     * Shuts down the output after all frames have been written, and lets the peer close the connection. Closing a
     * socket with unread input would reset it, and could lose data already sent. Thread-safe.
     */
    synchronized void finish() {
        ThreadSafeSocketChannel channel = socket;
        if (channel != null && !closed) {
            closed = true;
            onEventLoop(
                    channel,
                    () -> channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(done -> {
                        discard();
                        var unused = channel.shutdownOutput();
                    }));
            var unused = channel.eventLoop().schedule(this::closeSocket, LINGER_SECONDS, TimeUnit.SECONDS);
        }
    }

    /**
     * Drops the undelivered frames and delivers no further ones. The socket is still read, but only to detect when the
     * peer closes the connection.
     */
    private void discard() {
        if (closeReason == null) {
            closeReason = "the call has ended";
        }
        undelivered.clear();
        deliver();
    }

    /**
     * Closes the connection. The receiver is notified later, on the event loop, because the caller may hold locks that
     * the receiver needs. Thread-safe.
     */
    synchronized void close() {
        closed = true;
        if (socket != null) {
            onEventLoop(socket, this::closeSocket);
        }
    }

    /** Closes the socket and drops the undelivered frames. */
    private void closeSocket() {
        undelivered.clear();
        ThreadSafeSocketChannel channel = socket();
        if (channel != null) {
            var unused = channel.close();
        }
        deliver();
    }

    synchronized @Nullable ThreadSafeSocketChannel socket() {
        return socket;
    }

    /** Writes a frame. Returns true if the event loop writes a part of it later, and then releases the payload. */
    private boolean write(byte kind, LazilySerializedPayload payload) {
        ThreadSafeSocketChannel channel = socket;
        try {
            List<ByteBuf> rest = writer.write(kind, payload, queuedBytes.get() == 0 && !encrypted ? channel : null);
            if (channel == null) {
                beforeConnect.addAll(rest);
                return false;
            }
            return !rest.isEmpty() && queue(channel, rest, payload);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            // A part of the frame may have been written, so nothing can follow it.
            close();
            if (e instanceof RuntimeException bug) {
                throw bug;
            }
            LOG.debug("closed a frame connection: a write failed: {}", e.toString());
            return false;
        }
    }

    /** Queues the write even on the event loop, because it would otherwise overtake those of other threads. */
    private boolean queue(ThreadSafeSocketChannel channel, List<ByteBuf> pieces, LazilySerializedPayload payload) {
        pieces.forEach(piece -> queuedBytes.addAndGet(piece.readableBytes()));
        return onEventLoop(channel, () -> {
            for (int i = 0; i < pieces.size(); i++) {
                writePiece(channel, pieces.get(i), i == pieces.size() - 1 ? payload : LazilySerializedPayload.EMPTY);
            }
            channel.flush();
        });
    }

    private void writePiece(ThreadSafeSocketChannel channel, ByteBuf piece, LazilySerializedPayload payload) {
        int length = piece.readableBytes();
        channel.write(piece).addListener(done -> {
            if (done.isSuccess()) {
                written(length);
            } else {
                // Close the socket explicitly, because Netty keeps it open if a write failed only for lack of
                // memory. Otherwise the receiver would read the next queued write as the rest of this frame.
                close();
                var unused = channel.close();
            }
            payload.release();
        });
    }

    private void written(int length) {
        long left = queuedBytes.addAndGet(-length);
        if (left < READY_BYTES && left + length >= READY_BYTES) {
            receiver.onReady();
        }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        connected((ThreadSafeSocketChannel) context.channel());
    }

    private synchronized void connected(ThreadSafeSocketChannel newSocket) {
        socket = newSocket;
        encrypted = newSocket.pipeline().get(SslHandler.class) != null;
        if (!encrypted) {
            newSocket.useDirectReads();
        }
        if (closed) {
            onEventLoop(newSocket, this::closeSocket);
        } else if (!beforeConnect.isEmpty()) {
            queue(newSocket, List.copyOf(beforeConnect), LazilySerializedPayload.EMPTY);
        }
        beforeConnect.clear();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        receiver.onBytes();
        try {
            while (in.isReadable() && !endReceived && closeReason == null) {
                read(in);
                // Deliver each complete frame before reading the next one, so that the receive buffer can be reused.
                deliver();
            }
            if (headerBytes == HEADER_BYTES && closeReason == null) {
                receiver.onPartialFrame();
            }
        } finally {
            in.release();
        }
    }

    /** Consumes the available bytes, up to the end of the current frame. */
    private void read(ByteBuf in) {
        if (headerBytes < HEADER_BYTES) {
            int count = Math.min(HEADER_BYTES - headerBytes, in.readableBytes());
            in.readBytes(header, headerBytes, count);
            headerBytes += count;
            if (headerBytes < HEADER_BYTES) {
                return;
            }
            if (length() < 0 || length() > maxFrameBytes) {
                closeReason = "a frame of " + Integer.toUnsignedString(length()) + " bytes is more than the limit of "
                        + maxFrameBytes;
                return;
            }
            skipping = header[0] == MESSAGE && !receiver.admit(length());
            body = skipping ? new byte[SKIPPED_HEAD_BYTES] : bufferFor(length());
            bodyBytes = 0;
        }
        int length = length();
        int count = Math.min(length - bodyBytes, in.readableBytes());
        if (!skipping && bodyBytes + count > body.length) {
            body = Arrays.copyOf(body, Math.min(length, Math.max(2 * body.length, bodyBytes + count)));
        }
        if (bodyBytes < body.length) {
            in.getBytes(in.readerIndex(), body, bodyBytes, Math.min(count, body.length - bodyBytes));
        }
        in.skipBytes(count);
        bodyBytes += count;
        if (bodyBytes == length) {
            allocationLimit = Math.max(allocationLimit, length);
            undelivered.add(new Frame(header[0], body, length, skipping));
            endReceived = header[0] == END;
            headerBytes = 0;
            body = new byte[0];
        }
    }

    private byte[] bufferFor(int length) {
        byte[] returned = recycled.get() == null ? null : recycled.getAndSet(null);
        if (returned != null && returned.length == length) {
            return returned;
        }
        if (spare.length > 0 && length <= spare.length) {
            byte[] reused = spare;
            spare = new byte[0];
            return reused;
        }
        return new byte[Math.min(length, allocationLimit)];
    }

    private int length() {
        return ByteBuffer.wrap(header, 1, HEADER_BYTES - 1).getInt();
    }

    /**
     * Passes received frames to the receiver for as long as it has requested more. Reading from the socket is paused
     * while any frames remain undelivered.
     */
    private void deliver() {
        if (delivering) {
            // The receiver has called back into this method. Return, because the loop in the outer call will deliver
            // the next frame.
            return;
        }
        delivering = true;
        try {
            for (Frame next = undelivered.peek(); next != null && maybeConsumeDemand(next); next = undelivered.peek()) {
                undelivered.remove();
                deliver(next);
            }
        } finally {
            delivering = false;
        }
        ThreadSafeSocketChannel channel = socket();
        if (channel != null) {
            channel.config().setAutoRead(undelivered.isEmpty());
        }
        if (closeReason != null && undelivered.isEmpty() && !closeReported) {
            closeReported = true;
            receiver.onClosed(closeReason);
        }
    }

    private void deliver(Frame frame) {
        byte[] bytes = frame.buffer;
        if (frame.skipped) {
            receiver.onSkipped(bytes);
        } else if (frame.kind != MESSAGE || !receiver.maybeRead(ByteBuffer.wrap(bytes, 0, frame.length))) {
            receiver.onFrame(frame.kind, bytes.length == frame.length ? bytes : Arrays.copyOf(bytes, frame.length));
        } else if (bytes.length > spare.length && bytes.length <= MAX_SPARE_BYTES) {
            spare = bytes;
        }
    }

    private boolean maybeConsumeDemand(Frame frame) {
        if (frame.kind != MESSAGE) {
            return true;
        }
        awaitsDemand = true;
        if (requested.get() == 0) {
            return false;
        }
        awaitsDemand = false;
        requested.decrementAndGet();
        return true;
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (closeReason == null) {
            closeReason = CLOSED;
        }
        deliver();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        failed(cause);
    }

    /** Reports that the connection failed or could not be established. Called on the event loop. */
    public void failed(Throwable cause) {
        if (closeReason == null) {
            failure = cause;
            closeReason =
                    Objects.requireNonNullElse(TlsFailureMessages.describe(cause), String.valueOf(cause.getMessage()));
        }
        close();
        deliver();
    }
}
