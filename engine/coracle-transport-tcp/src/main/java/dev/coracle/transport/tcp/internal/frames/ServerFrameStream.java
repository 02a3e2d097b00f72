package dev.coracle.transport.tcp.internal.frames;

import dev.coracle.transport.tcp.internal.spi.Connection;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The side of a stream that has accepted the connection. */
public final class ServerFrameStream implements FrameStream.Accepted, FrameConnection.Receiver {

    /** Receives the events of a server's stream. */
    public interface Listener extends FrameStream.Listener {
        /** Called when the client has sent its last message. */
        void onHalfClose();

        /** Called when the connection has closed after {@link ServerFrameStream#end}. */
        default void onComplete() {}

        /** Called when the connection has closed before the stream has ended. */
        void onCancel();

        /**
         * Processes a message immediately on the event loop and returns true, without keeping a reference to the buffer,
         * which the connection reuses. If this method returns false, the message is delivered through {@code onMessage}.
         */
        default boolean maybeRead(ByteBuffer message) {
            return false;
        }

        /** Returns whether to store a message that begins to arrive. Called on the event loop. */
        default boolean admit(int messageBytes) {
            return true;
        }

        /** Called on the event loop, instead of {@code onMessage}, with the start of a message that was not admitted. */
        default void onSkipped(byte[] head) {}

        /** Called on the event loop whenever bytes arrive, even if they do not complete a message. */
        default void onBytes() {}
    }

    private final Connection caller;
    private final Executor executor;
    private final Listener listener;
    private volatile boolean ended;
    private volatile @Nullable InetAddress location;
    public final FrameConnection connection;

    /**
     * Creates a stream for an accepted connection.
     *
     * @param executor runs the listener's callbacks, in order
     * @param handler starts serving the stream and returns its listener
     */
    public ServerFrameStream(
            Connection caller, int maxFrameBytes, Executor executor, Function<ServerFrameStream, Listener> handler) {
        this.caller = caller;
        this.executor = executor;
        connection = FrameConnection.accepted(this, maxFrameBytes);
        listener = handler.apply(this);
    }

    /** Encodes a status for the last frame: one byte for the code, then the description. */
    private static LazilySerializedPayload encodeStatus(CallStatus end) {

        return LazilySerializedPayload.of(((char) end.code().ordinal() + end.text()).getBytes(StandardCharsets.UTF_8));
    }

    /** Decodes the status in the last frame. */
    static CallStatus decodeStatus(byte[] bytes) {
        if (bytes.length == 0) {
            return StatusCode.UNKNOWN.withText("");
        }
        return StatusCode.of(bytes[0]).withText(new String(bytes, 1, bytes.length - 1, StandardCharsets.UTF_8));
    }

    @Override
    public void request() {
        connection.request();
    }

    @Override
    public void send(LazilySerializedPayload message) {
        connection.send(FrameConnection.MESSAGE, message);
    }

    @Override
    public boolean isReady() {
        return connection.isReady();
    }

    @Override
    public void end(CallStatus status) {
        ended = true;
        connection.send(FrameConnection.END, encodeStatus(status));
        connection.finish();
    }

    @Override
    public boolean hasEnded() {
        return ended;
    }

    @Override
    public Connection caller() {
        return caller;
    }

    @Override
    public boolean maybeRead(ByteBuffer message) {
        return listener.maybeRead(message);
    }

    @Override
    public boolean admit(int messageBytes) {
        return listener.admit(messageBytes);
    }

    @Override
    public void onSkipped(byte[] head) {
        listener.onSkipped(head);
    }

    @Override
    public void onBytes() {
        listener.onBytes();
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
        if (!(caller.remote() instanceof InetSocketAddress remote)) {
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
            end(StatusCode.INVALID_ARGUMENT.withText(reason));
            executor.execute(listener::onCancel);
        }
    }
}
