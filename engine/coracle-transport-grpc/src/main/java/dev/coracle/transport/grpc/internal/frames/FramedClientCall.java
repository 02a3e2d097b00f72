package dev.coracle.transport.grpc.internal.frames;

import dev.coracle.transport.grpc.internal.wire.GrpcStatusTranslator;
import dev.coracle.transport.grpc.internal.wire.LazilySerializedPayload;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.SocketAddress;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Presents the client side of a {@link FrameConnection} as a gRPC call. */
public final class FramedClientCall extends ClientCall<LazilySerializedPayload, byte[]>
        implements FrameConnection.Receiver {
    private final Function<FrameConnection, Future<?>> connect;
    private final Executor executor;
    private final FrameConnection connection;
    private @Nullable Listener<byte[]> listener;
    private volatile @Nullable Future<?> connecting;
    private Runnable onPartialFrame = () -> {};
    private boolean answered;
    private boolean ended;

    /**
     * Creates a call, which connects when it is started.
     *
     * @param connect starts to open the socket, and returns a future that cancels the name lookup
     * @param preface selects the service
     * @param executor runs the listener's callbacks, in order
     */
    public FramedClientCall(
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

    @Override
    public void start(Listener<byte[]> newListener, Metadata headers) {
        listener = newListener;
        connecting = connect.apply(connection);
    }

    @Override
    public void request(int messages) {
        for (int i = 0; i < messages; i++) {
            connection.request();
        }
    }

    @Override
    public void sendMessage(LazilySerializedPayload message) {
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

    @Override
    public void halfClose() {
        connection.send(FrameConnection.END, LazilySerializedPayload.EMPTY);
    }

    @Override
    public void cancel(@Nullable String text, @Nullable Throwable cause) {
        connection.close();
        Future<?> lookup = connecting;
        if (lookup != null) {
            lookup.cancel(false);
        }
    }

    @Override
    public void onFrame(byte kind, byte[] bytes) {
        Listener<byte[]> current = listener;
        if (current != null && kind == FrameConnection.MESSAGE) {
            answered = true;
            executor.execute(() -> current.onMessage(bytes));
        } else if (kind == FrameConnection.END) {
            end(FramedServerCall.decodeStatus(bytes));
            connection.close();
        }
    }

    @Override
    public void onReady() {
        Listener<byte[]> current = listener;
        if (current != null) {
            executor.execute(current::onReady);
        }
    }

    @Override
    public void onClosed(String reason) {
        end(answered ? Status.UNAVAILABLE.withDescription(reason) : failureToOpen(reason));
        connection.close();
    }

    private Status failureToOpen(String reason) {
        Throwable failure = connection.failure();
        if (failure != null || reason.equals(FrameConnection.CLOSED)) {
            return Status.UNAVAILABLE
                    .withDescription(GrpcStatusTranslator.IO_FAILURE)
                    .withCause(failure);
        }
        return Status.UNAVAILABLE.withDescription(
                "it speaks another protocol; give the member's Raft address, and let any proxy forward plain TCP");
    }

    private void end(Status status) {
        Listener<byte[]> current = listener;
        if (current != null && !ended) {
            ended = true;
            executor.execute(() -> current.onClose(status, new Metadata()));
        }
    }
}
