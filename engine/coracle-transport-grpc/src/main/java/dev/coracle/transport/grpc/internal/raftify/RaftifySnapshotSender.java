package dev.coracle.transport.grpc.internal.raftify;

import dev.coracle.codec.internal.MessageCodec;
import dev.coracle.node.SnapshotStore;
import dev.coracle.raft.Message;
import dev.coracle.transport.grpc.internal.unary.GrpcChannels;
import dev.coracle.transport.grpc.internal.unary.GrpcStatuses;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.snapshots.OutgoingSnapshot;
import dev.coracle.transport.tcp.internal.snapshots.SnapshotTransferResources;
import dev.coracle.transport.tcp.internal.wire.CallFailures;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends a snapshot as a single message to a peer that speaks raftify's protocol. The data is read from
 * the store straight into the connection's buffers, so all of it is in direct memory until it has been sent.
 */
public final class RaftifySnapshotSender extends OutgoingSnapshot {
    /**
     * The slowest tolerated transfer rate. A transfer's timeout is its duration at this rate, plus the stall timeout.
     */
    private static final long MIN_BYTES_PER_SECOND = 64 << 10;

    private final GrpcChannels channels;
    private volatile @Nullable ClientCall<LazilySerializedPayload, byte[]> call;

    public RaftifySnapshotSender(
            TcpSettings config,
            SnapshotTransferResources resources,
            GrpcChannels channels,
            LocalGroupRegistration group,
            Message.InstallSnapshot message,
            Supplier<@Nullable String> address) {
        super(config, resources, group, message, address);
        this.channels = channels;
    }

    @Override
    protected void send(SnapshotStore.Source from, String target) {
        int maxBytes = config.maxSnapshotMessageBytes;
        if (from.size() > maxBytes) {
            end("its " + from.size() + " bytes of data are more than maxSnapshotMessageBytes, " + maxBytes);
            return;
        }
        Runnable begin = () -> resources.disk().execute(() -> sendNow(from, target));
        if (resources.throttle().acquire(from.size(), begin)) {
            sendNow(from, target);
        }
    }

    private void sendNow(SnapshotStore.Source from, String target) {
        ManagedChannel channel = channels.openChannel(target);
        ClientCall<LazilySerializedPayload, byte[]> newCall = channel.newCall(
                RaftServiceMethods.SEND_WHEN_READY.client, CallOptions.DEFAULT.withExecutor(resources.disk()));
        Attempt attempt = new Attempt(from, target, channel, newCall);
        newCall.start(attempt, new Metadata());
        newCall.request(2);
        // Make the call visible to other threads only after starting it. They may then cancel it, which is unsafe
        // during start().
        call = newCall;
        String reason = cancelReason();
        if (reason != null) {
            newCall.cancel(reason, null);
        }
    }

    @Override
    protected void disconnect(String reason) {
        ClientCall<LazilySerializedPayload, byte[]> running = call;
        if (running != null) {
            running.cancel(reason, null);
        }
    }

    /**
     * One attempt to send the snapshot, which writes the message only after the call is connected. If the message were
     * written earlier, gRPC would buffer it and serialize it later, and an error in reading the snapshot at that point
     * would leave the call hanging.
     */
    private final class Attempt extends ClientCall.Listener<byte[]> {
        private final SnapshotPayload payload;
        private final String target;
        private final ManagedChannel channel;
        private final ClientCall<LazilySerializedPayload, byte[]> call;
        private final ScheduledFuture<?> deadline;
        private boolean sent;

        Attempt(
                SnapshotStore.Source source,
                String target,
                ManagedChannel channel,
                ClientCall<LazilySerializedPayload, byte[]> call) {
            this.payload = new SnapshotPayload(MessageCodec.of(config.dialect), message, source);
            this.target = target;
            this.channel = channel;
            this.call = call;
            long millis = config.snapshotStallTimeout.toMillis()
                    + TimeUnit.SECONDS.toMillis(source.size() / MIN_BYTES_PER_SECOND);
            deadline = resources.scheduler().schedule(() -> expire(millis), millis);
        }

        private void expire(long millis) {
            end(target + ": no reply within " + millis + " ms");
            channel.shutdownNow();
        }

        @Override
        public void onReady() {
            if (!sent) {
                sent = true;
                call.sendMessage(payload);
                call.halfClose();
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            deadline.cancel(false);
            channel.shutdown();
            String reason = cancelReason();
            IOException unreadable = payload.failure();
            if (status.isOk()) {
                end(null);
            } else if (reason != null) {
                end(reason);
            } else if (unreadable != null) {
                end("the snapshot could not be read: " + unreadable);
            } else {
                end(target + ": " + CallFailures.text(GrpcStatuses.fromGrpc(status)));
            }
        }
    }
}
