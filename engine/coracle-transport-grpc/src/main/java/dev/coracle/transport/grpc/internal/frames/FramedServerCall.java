package dev.coracle.transport.grpc.internal.frames;

import dev.coracle.transport.grpc.internal.wire.GrpcMethods;
import dev.coracle.transport.grpc.internal.wire.LazilySerializedPayload;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Presents the server side of a {@link FrameConnection} as a gRPC call. */
public final class FramedServerCall extends ServerCall<byte[], LazilySerializedPayload>
        implements FrameConnection.Receiver {
    /**
     * A call listener that can decode a message directly from the connection's buffer, on the event loop. The
     * connection can then reuse the buffer instead of copying the message.
     */
    public interface InPlaceReader {
        /**
         * Processes the message immediately and returns true, without keeping a reference to the buffer. If this method
         * returns false instead, the message is delivered through {@code onMessage}.
         */
        boolean maybeRead(ByteBuffer message);
    }

    /** A call listener that limits the memory of messages. Its methods run on the event loop. */
    public interface MessageLimiter {
        /** Returns whether to store a message that begins to arrive. */
        boolean admit(int messageBytes);

        /** Called instead of {@code onMessage} with the first bytes of a message that was not admitted. */
        void onSkipped(byte[] head);

        /** Called whenever bytes arrive, even if they do not complete a message. */
        void onBytes();
    }

    private final Attributes attributes;
    private final Executor executor;
    private final Listener<byte[]> listener;
    private volatile boolean ended;
    private volatile @Nullable InetAddress location;
    final FrameConnection connection;

    /**
     * Creates a call for an accepted connection.
     *
     * @param executor runs the listener's callbacks, in order
     * @param handler starts serving the call and returns its listener
     */
    FramedServerCall(
            Attributes attributes,
            int maxFrameBytes,
            Executor executor,
            Function<ServerCall<byte[], LazilySerializedPayload>, Listener<byte[]>> handler) {
        this.attributes = attributes;
        this.executor = executor;
        connection = FrameConnection.accepted(this, maxFrameBytes);
        listener = handler.apply(this);
    }

    /** Encodes a status for the last frame: one byte for the code, then the description. */
    private static LazilySerializedPayload encodeStatus(Status end) {
        String text = end.getDescription() == null ? "" : end.getDescription();
        return LazilySerializedPayload.of(((char) end.getCode().value() + text).getBytes(StandardCharsets.UTF_8));
    }

    /** Decodes the status in the last frame. */
    static Status decodeStatus(byte[] bytes) {
        if (bytes.length == 0) {
            return Status.UNKNOWN;
        }
        return Status.fromCodeValue(bytes[0])
                .withDescription(new String(bytes, 1, bytes.length - 1, StandardCharsets.UTF_8));
    }

    @Override
    public void request(int messages) {
        for (int i = 0; i < messages; i++) {
            connection.request();
        }
    }

    @Override
    public void sendHeaders(Metadata headers) {
        // Do nothing: the frame protocol has no headers.
    }

    @Override
    public void sendMessage(LazilySerializedPayload message) {
        connection.send(FrameConnection.MESSAGE, message);
    }

    @Override
    public boolean isReady() {
        return connection.isReady();
    }

    @Override
    public void close(Status status, Metadata trailers) {
        ended = true;
        connection.send(FrameConnection.END, encodeStatus(status));
        connection.finish();
    }

    @Override
    public boolean isCancelled() {
        return ended;
    }

    @Override
    public MethodDescriptor<byte[], LazilySerializedPayload> getMethodDescriptor() {
        return GrpcMethods.MESSAGES.server;
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }

    @Override
    public boolean maybeRead(ByteBuffer message) {
        return listener instanceof InPlaceReader reader && reader.maybeRead(message);
    }

    @Override
    public boolean admit(int messageBytes) {
        return !(listener instanceof MessageLimiter limiter) || limiter.admit(messageBytes);
    }

    @Override
    public void onSkipped(byte[] head) {
        ((MessageLimiter) listener).onSkipped(head);
    }

    @Override
    public void onBytes() {
        if (listener instanceof MessageLimiter limiter) {
            limiter.onBytes();
        }
    }

    @Override
    public void onFrame(byte kind, byte[] bytes) {
        if (kind == FrameConnection.MESSAGE) {
            executor.execute(() -> listener.onMessage(bytes));
        } else if (kind == FrameConnection.END) {
            executor.execute(listener::onHalfClose);
        } else if (kind == FrameConnection.LOCATION) {
            try {
                location = InetAddress.getByAddress(bytes);
            } catch (UnknownHostException wrongLength) {
                location = null;
            }
        }
    }

    /**
     * Hands a received message's array back to the connection, for reuse by a later frame. The caller must keep no
     * reference to the array.
     */
    public void recycle(byte[] message) {
        connection.recycle(message);
    }

    /** The caller's IP address: the listening address that it announced, or else the connection's source address. */
    public @Nullable InetAddress callerIp() {
        if (!(attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress remote)) {
            return null;
        }
        InetAddress stated = location;
        InetAddress source = remote.getAddress();
        // Ignore a loopback address that a remote caller announced, because connecting to it would reach this machine
        // instead of the caller.
        return stated == null || (stated.isLoopbackAddress() && !source.isLoopbackAddress()) ? source : stated;
    }

    @Override
    public void onReady() {
        executor.execute(listener::onReady);
    }

    @Override
    public void onClosed(String reason) {
        if (ended) {
            executor.execute(listener::onComplete);
        } else {
            // Try to tell the remote caller why the connection is closing. This works after a malformed frame, but not
            // if the connection is broken.
            close(Status.INVALID_ARGUMENT.withDescription(reason), new Metadata());
            executor.execute(listener::onCancel);
        }
    }
}
