package dev.coracle.transport.grpc.internal.raftify;

import dev.coracle.transport.grpc.internal.unary.GrpcChannels;
import dev.coracle.transport.grpc.internal.unary.GrpcStatuses;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.streams.PeerLink;
import dev.coracle.transport.tcp.internal.streams.SendQueue.Queued;
import dev.coracle.transport.tcp.internal.streams.SingleGroupSendQueue;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The link to a peer that speaks raftify's protocol. Each message is one unary call, started after the
 * previous one is acknowledged, which preserves their order. Snapshots are sent separately.
 */
public final class RaftifyLink extends PeerLink {
    private final GrpcChannels channels;
    private final SingleGroupSendQueue messages;
    private boolean connected;
    private @Nullable PendingSend current;

    public RaftifyLink(
            TcpSettings config,
            SingleGroupSendQueue messages,
            SingleThreadScheduler scheduler,
            GrpcChannels channels,
            long peer) {
        super(config, messages, scheduler, peer);
        this.messages = messages;
        this.channels = channels;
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
            PendingSend pending = current;
            current = null;
            pending.call.cancel(reason, null);
            messages.release(pending.queued);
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
    protected void pump() {
        String target = address;
        if (!connected || current != null || target == null) {
            return;
        }
        Queued next = messages.poll();
        if (next == null) {
            return;
        }
        ManagedChannel channel = channels.channel(target);
        long timeoutNanos = config.silenceTimeout.toNanos();
        ClientCall<LazilySerializedPayload, byte[]> call = channel.newCall(
                RaftServiceMethods.SEND_MESSAGE.client,
                CallOptions.DEFAULT.withExecutor(Runnable::run).withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS));
        PendingSend pending = new PendingSend(target, channel, call, next);
        current = pending;
        call.start(pending, new Metadata());
        call.request(2);
        call.sendMessage(LazilySerializedPayload.of(messageCodec, Objects.requireNonNull(next.message())));
        call.halfClose();
    }

    private void onClose(PendingSend pending, Status status) {
        if (!status.isOk()) {
            channels.discard(pending.target, pending.channel);
        }
        if (pending != current) {
            return;
        }
        current = null;
        messages.release(pending.queued);
        if (status.isOk()) {
            markConnected();
            markHealthy();
            pump();
            if (current == null) {
                messages.caughtUp();
            }
        } else {
            connected = false;
            lost(CallFailures.text(GrpcStatuses.fromGrpc(status)));
        }
    }

    /** A message that waits for its acknowledgement. */
    private final class PendingSend extends ClientCall.Listener<byte[]> {
        final String target;
        final ManagedChannel channel;
        final ClientCall<LazilySerializedPayload, byte[]> call;
        final Queued queued;

        PendingSend(
                String target,
                ManagedChannel channel,
                ClientCall<LazilySerializedPayload, byte[]> call,
                Queued queued) {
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
