package dev.coracle.transport.grpc.internal.raftify;

import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.local.Inbox;
import dev.coracle.transport.grpc.internal.streams.PeerLink;
import dev.coracle.transport.grpc.internal.support.Scheduler;
import dev.coracle.transport.grpc.internal.wire.Payload;
import dev.coracle.transport.grpc.internal.wire.Statuses;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The way to a node that speaks raftify's service: one call a message, the next one when the last is answered, which
 * keeps their order. Snapshots go beside it.
 */
public final class RaftifyLink extends PeerLink {
    private final Dialer dialer;
    private boolean connected;
    private @Nullable Sending current;

    public RaftifyLink(GrpcSettings config, Inbox inbox, Scheduler scheduler, Dialer dialer, long peer) {
        super(config, inbox, scheduler, peer);
        this.dialer = dialer;
    }

    @Override
    protected void connect(String target) {
        connected = true;
        pump();
    }

    @Override
    protected void disconnect(String reason) {
        connected = false;
        if (current != null) {
            Sending sending = current;
            current = null;
            sending.call.cancel(reason, null);
            release(sending.queued);
        }
    }

    @Override
    protected boolean isConnected() {
        return connected;
    }

    @Override
    protected void finish() {
        disconnect("this node is closing");
    }

    @Override
    public @Nullable SocketAddress snapshotAddress() {
        return null;
    }

    @Override
    protected void pump() {
        String target = address;
        if (!connected || current != null || target == null) {
            return;
        }
        Queued next = queue.poll();
        if (next == null) {
            return;
        }
        ManagedChannel channel = dialer.channel(target);
        long timeoutNanos = config.silenceTimeout.toNanos();
        ClientCall<Payload, byte[]> call = channel.newCall(
                RaftServiceMethods.SEND_MESSAGE.client,
                CallOptions.DEFAULT.withExecutor(Runnable::run).withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS));
        Sending sending = new Sending(target, channel, call, next);
        current = sending;
        call.start(sending, new Metadata());
        call.request(2);
        call.sendMessage(Payload.of(messageCodec, Objects.requireNonNull(next.message())));
        call.halfClose();
    }

    private void onClose(Sending sending, Status status) {
        if (!status.isOk()) {
            dialer.discard(sending.target, sending.channel);
        }
        if (sending != current) {
            return;
        }
        current = null;
        release(sending.queued);
        if (status.isOk()) {
            arrived();
            healthy();
            pump();
            if (current == null) {
                caughtUp();
            }
        } else {
            connected = false;
            lost(Statuses.text(status));
        }
    }

    /** One message on its way. */
    private final class Sending extends ClientCall.Listener<byte[]> {
        final String target;
        final ManagedChannel channel;
        final ClientCall<Payload, byte[]> call;
        final Queued queued;

        Sending(String target, ManagedChannel channel, ClientCall<Payload, byte[]> call, Queued queued) {
            this.target = target;
            this.channel = channel;
            this.call = call;
            this.queued = queued;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            serial.execute(() -> RaftifyLink.this.onClose(this, status));
        }
    }
}
