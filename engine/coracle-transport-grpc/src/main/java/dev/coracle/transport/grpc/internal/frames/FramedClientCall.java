package dev.coracle.transport.grpc.internal.frames;

import dev.coracle.transport.grpc.internal.wire.LazilySerializedPayload;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.net.InetAddress;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Presents the client side of a {@link FrameConnection} as a gRPC call. */
public final class FramedClientCall extends ClientCall<LazilySerializedPayload, byte[]>
        implements FrameConnection.Receiver {
    private final Consumer<FrameConnection> connect;
    private final Executor executor;
    private final FrameConnection connection;
    private @Nullable Listener<byte[]> listener;
    private boolean ended;

    /**
     * Creates a call, which connects when it is started.
     *
     * @param connect opens the socket
     * @param preface selects the service
     * @param executor runs the listener's callbacks, in order
     */
    public FramedClientCall(Consumer<FrameConnection> connect, byte[] preface, int maxFrameBytes, Executor executor) {
        this.connect = connect;
        this.executor = executor;
        connection = FrameConnection.opening(this, preface, maxFrameBytes);
    }

    @Override
    public void start(Listener<byte[]> newListener, Metadata headers) {
        listener = newListener;
        connect.accept(connection);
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
    }

    @Override
    public void onFrame(byte kind, byte[] bytes) {
        Listener<byte[]> current = listener;
        if (current != null && kind == FrameConnection.MESSAGE) {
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
        end(Status.UNAVAILABLE.withDescription(reason));
        connection.close();
    }

    private void end(Status status) {
        Listener<byte[]> current = listener;
        if (current != null && !ended) {
            ended = true;
            executor.execute(() -> current.onClose(status, new Metadata()));
        }
    }
}
