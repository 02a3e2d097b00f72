package dev.coracle.transport.tcp.internal.frames;

import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.CallStatus;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import dev.coracle.transport.tcp.internal.wire.StatusCode;
import java.net.InetAddress;
import java.net.SocketAddress;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The side of a stream that opens the connection. */
public final class ClientFrameStream implements FrameStream, FrameConnection.Receiver {
    /** Receives the events of a client's stream. */
    public interface Listener extends FrameStream.Listener {
        /** Called once, when the stream has ended or could not be opened. */
        void onClose(CallStatus status);
    }

    private final Function<FrameConnection, Future<?>> connect;
    private final Executor executor;
    private final FrameConnection connection;
    private @Nullable Listener listener;
    private volatile @Nullable Future<?> connecting;
    private Runnable onPartialFrame = () -> {};
    private boolean answered;
    private boolean ended;

    /**
     * Creates a stream, which connects when it is started.
     *
     * @param connect starts to open the socket, and returns a future that cancels the name lookup
     * @param preface selects the service
     * @param executor runs the listener's callbacks, in order
     */
    public ClientFrameStream(
            Function<FrameConnection, Future<?>> connect, byte[] preface, int maxFrameBytes, Executor executor) {
        this.connect = connect;
        this.executor = executor;
        connection = FrameConnection.opening(this, preface, maxFrameBytes);
    }

    /** Sets an action that runs on the event loop whenever a part of a frame arrives. Call it before starting. */
    public void onPartialFrame(Runnable action) {
        onPartialFrame = action;
    }

    @Override
    public void onPartialFrame() {
        onPartialFrame.run();
    }

    public void start(Listener newListener) {
        listener = newListener;
        connecting = connect.apply(connection);
    }

    @Override
    public void request() {
        connection.request();
    }

    @Override
    public void send(LazilySerializedPayload message) {
        connection.send(FrameConnection.MESSAGE, message);
    }

    /** Sends the IP address on which this node listens. */
    public void sendLocation(InetAddress ip) {
        connection.send(FrameConnection.LOCATION, LazilySerializedPayload.of(ip.getAddress()));
    }

    /** Returns whether a socket was opened, even if it has been closed since. */
    public boolean wasConnected() {
        return connection.socket() != null;
    }

    /** Returns the address to which the socket is connected, or null if there is none. */
    public @Nullable SocketAddress remoteAddress() {
        ThreadSafeSocketChannel socket = connection.socket();
        return socket == null ? null : socket.remoteAddress();
    }

    @Override
    public boolean isReady() {
        return connection.isReady();
    }

    /** Signals that no more messages follow. */
    public void halfClose() {
        connection.send(FrameConnection.END, LazilySerializedPayload.EMPTY);
    }

    public void cancel() {
        connection.close();
        Future<?> lookup = connecting;
        if (lookup != null) {
            lookup.cancel(false);
        }
    }

    @Override
    public void onFrame(byte kind, byte[] bytes) {
        Listener current = listener;
        if (current != null && kind == FrameConnection.MESSAGE) {
            answered = true;
            executor.execute(() -> current.onMessage(bytes));
        } else if (kind == FrameConnection.END) {
            end(ServerFrameStream.decodeStatus(bytes));
            connection.close();
        }
    }

    @Override
    public void onReady() {
        Listener current = listener;
        if (current != null) {
            executor.execute(current::onReady);
        }
    }

    @Override
    public void onClosed(String reason) {
        end(answered ? StatusCode.UNAVAILABLE.withText(reason) : failureToOpen(reason));
        connection.close();
    }

    private CallStatus failureToOpen(String reason) {
        Throwable failure = connection.failure();
        if (failure != null || reason.equals(FrameConnection.CLOSED)) {
            return new CallStatus(StatusCode.UNAVAILABLE, CallFailures.IO_FAILURE, failure);
        }
        return StatusCode.UNAVAILABLE.withText(
                "it speaks another protocol; give the member's Raft address, and let any proxy forward plain TCP");
    }

    private void end(CallStatus status) {
        Listener current = listener;
        if (current != null && !ended) {
            ended = true;
            executor.execute(() -> current.onClose(status));
        }
    }
}
