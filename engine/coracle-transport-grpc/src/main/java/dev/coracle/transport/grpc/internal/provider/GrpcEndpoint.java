package dev.coracle.transport.grpc.internal.provider;

import dev.coracle.raft.Message;
import dev.coracle.transport.grpc.RaftServiceClient;
import dev.coracle.transport.grpc.internal.raftify.RaftifyLink;
import dev.coracle.transport.grpc.internal.raftify.RaftifySnapshotSender;
import dev.coracle.transport.grpc.internal.unary.GrpcChannels;
import dev.coracle.transport.grpc.internal.unary.GrpcMethods;
import dev.coracle.transport.grpc.internal.unary.UnaryCallSender;
import dev.coracle.transport.tcp.internal.calls.RpcClient;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.optional.GrpcSupport;
import dev.coracle.transport.tcp.internal.snapshots.OutgoingSnapshot;
import dev.coracle.transport.tcp.internal.snapshots.SnapshotTransferResources;
import dev.coracle.transport.tcp.internal.streams.PeerLink;
import dev.coracle.transport.tcp.internal.streams.SingleGroupSendQueue;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.support.SingleThreadScheduler;
import dev.coracle.transport.tcp.internal.wire.CallRequest;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import io.grpc.ChannelCredentials;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The outgoing gRPC calls of a node or client, which share its channels. */
public final class GrpcEndpoint implements GrpcSupport.Caller {
    private final GrpcChannels channels;
    private final UnaryCallSender sender;

    public GrpcEndpoint(
            ChannelCredentials credentials,
            NetworkThreads threads,
            Dialer dialer,
            RpcClient client,
            int maxFrameBytes) {
        channels = new GrpcChannels(credentials, threads, dialer, maxFrameBytes);
        sender = new UnaryCallSender(threads, channels, client);
    }

    @Override
    public boolean isRequiredFor(String address) {
        return sender.isRequiredFor(address);
    }

    @Override
    public CompletableFuture<byte[]> call(String address, CallRequest request, Duration timeout, Runnable onEnd) {
        return sender.call(
                address,
                GrpcMethods.CALL,
                LazilySerializedPayload.of(CallRequest.CODEC, request),
                timeout,
                bytes -> bytes,
                onEnd);
    }

    @Override
    public RaftServiceClient raftService(String address) {
        return new RaftServiceClient(sender, address);
    }

    @Override
    public PeerLink newLink(
            TcpSettings config, SingleGroupSendQueue queue, SingleThreadScheduler scheduler, long peer) {
        return new RaftifyLink(config, queue, scheduler, channels, peer);
    }

    @Override
    public OutgoingSnapshot newTransfer(
            TcpSettings config,
            SnapshotTransferResources resources,
            LocalGroupRegistration group,
            Message.InstallSnapshot message,
            Supplier<@Nullable String> address) {
        return new RaftifySnapshotSender(config, resources, channels, group, message, address);
    }

    @Override
    public void close(long timeoutMillis) {
        channels.close(timeoutMillis);
    }
}
