package dev.coracle.transport.grpc.internal.raftify;

import dev.coracle.node.SnapshotStore;
import dev.coracle.raft.Message;
import dev.coracle.transport.grpc.internal.dial.Dialer;
import dev.coracle.transport.grpc.internal.local.GrpcSettings;
import dev.coracle.transport.grpc.internal.snapshots.OutgoingSnapshot;
import dev.coracle.transport.grpc.internal.snapshots.TransferResources;
import dev.coracle.transport.grpc.internal.wire.Payload;
import dev.coracle.transport.grpc.internal.wire.Statuses;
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
 * A snapshot on its way to a node that speaks raftify's service, as one message. It is read from the store straight into
 * the buffers of the connection, which has all of it in direct memory until it has left.
 */
public final class RaftifySnapshot extends OutgoingSnapshot {
    /** The slowest connection that is waited for, beside the time that the receiver may need. */
    private static final long LEAST_BYTES_PER_SECOND = 64 << 10;

    private final Dialer dialer;
    private volatile @Nullable ClientCall<Payload, byte[]> call;

    public RaftifySnapshot(
            GrpcSettings config,
            TransferResources resources,
            Dialer dialer,
            Message.InstallSnapshot message,
            Supplier<@Nullable String> address) {
        super(config, resources, message, address);
        this.dialer = dialer;
    }

    @Override
    protected void send(SnapshotStore.Source from, String target) {
        int most = config.maxSnapshotMessageBytes;
        if (from.size() > most) {
            end("its " + from.size() + " bytes of data are more than maxSnapshotMessageBytes, " + most);
            return;
        }
        Runnable begin = () -> resources.disk().execute(() -> sendNow(from, target));
        if (resources.throttle().pass(from.size(), begin)) {
            sendNow(from, target);
        }
    }

    private void sendNow(SnapshotStore.Source from, String target) {
        ManagedChannel channel = dialer.openChannel(target);
        ClientCall<Payload, byte[]> newCall = channel.newCall(
                RaftServiceMethods.SEND_WHEN_READY.client, CallOptions.DEFAULT.withExecutor(resources.disk()));
        Sending sending = new Sending(from, target, channel, newCall);
        call = newCall;
        newCall.start(sending, new Metadata());
        newCall.request(2);
        String reason = trouble();
        if (reason != null) {
            newCall.cancel(reason, null);
        }
    }

    @Override
    protected void disconnect(String reason) {
        ClientCall<Payload, byte[]> running = call;
        if (running != null) {
            running.cancel(reason, null);
        }
    }

    /**
     * The call. Its message is written once there is a connection: what gRPC keeps until then it writes itself, and if the
     * data cannot be read then, the call never ends.
     */
    private final class Sending extends ClientCall.Listener<byte[]> {
        private final SnapshotPayload payload;
        private final String target;
        private final ManagedChannel channel;
        private final ClientCall<Payload, byte[]> call;
        private final ScheduledFuture<?> limit;
        private boolean sent;

        Sending(SnapshotStore.Source source, String target, ManagedChannel channel, ClientCall<Payload, byte[]> call) {
            this.payload = new SnapshotPayload(config.dialect.codec(), message, source);
            this.target = target;
            this.channel = channel;
            this.call = call;
            long millis = config.snapshotStallTimeout.toMillis()
                    + TimeUnit.SECONDS.toMillis(source.size() / LEAST_BYTES_PER_SECOND);
            limit = resources.scheduler().schedule(() -> expire(millis), millis);
        }

        private void expire(long millis) {
            end(target + ": no answer within " + millis + " ms");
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
            limit.cancel(false);
            channel.shutdown();
            String reason = trouble();
            IOException unreadable = payload.failure();
            if (status.isOk()) {
                end(null);
            } else if (reason != null) {
                end(reason);
            } else if (unreadable != null) {
                end("it could not be read: " + unreadable);
            } else {
                end(target + ": " + Statuses.text(status));
            }
        }
    }
}
