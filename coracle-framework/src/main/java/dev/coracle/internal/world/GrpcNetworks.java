package dev.coracle.internal.world;

import dev.coracle.Caller;
import dev.coracle.Network;
import dev.coracle.World;
import dev.coracle.internal.base.Kinds;
import dev.coracle.transport.grpc.GrpcClient;
import dev.coracle.transport.grpc.GrpcTransport;
import dev.coracle.transport.grpc.GrpcTransportConfig;
import dev.coracle.transport.grpc.RaftServiceClient;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Connects members and clients through the gRPC transport. */
public final class GrpcNetworks implements World.Networks {
    /** Each of a store's 28,672 places for waiters and watches is an open request, which must leave room for the others. */
    private static final int STORE_CALLS = 40_000;

    private static int maxCalls(String clusterKind) {
        return clusterKind.equals(Kinds.STORE) ? STORE_CALLS : GrpcTransportConfig.DEFAULT_MAX_CALLS;
    }

    @Override
    public Network bind(World.Binding binding) throws IOException {
        GrpcTransportConfig.Builder config = GrpcTransportConfig.builder()
                .id(binding.id())
                .clusterId(binding.clusterId())
                .incarnation(binding.incarnation())
                .dialect(binding.dialect())
                .listenAddress(binding.listenAddress())
                .snapshots(binding.snapshots())
                .maxIncomingSnapshots(binding.maxSnapshotTransfers())
                .maxOutgoingSnapshots(binding.maxSnapshotTransfers())
                .snapshotBytesPerSecond(binding.snapshotBytesPerSecond())
                .random(binding.random())
                .admission(binding.admission())
                .maxCalls(maxCalls(binding.admission().clusterKind()))
                .listener(binding.listener())
                .callHandler(binding.callHandler());
        if (binding.raftServiceHandler() != null) {
            config.raftServiceHandler(binding.raftServiceHandler());
        }
        if (binding.serverCredentials() != null && binding.channelCredentials() != null) {
            config.serverCredentials(binding.serverCredentials()).channelCredentials(binding.channelCredentials());
        }
        return new GrpcNetwork(GrpcTransport.bind(config.build()), binding.clusterId());
    }

    @Override
    public Caller caller(@Nullable ChannelCredentials credentials) {
        return caller(credentials, Kinds.NONE);
    }

    @Override
    public Caller caller(@Nullable ChannelCredentials credentials, String clusterKind) {
        return new GrpcCaller(GrpcClient.open(
                0,
                clusterKind,
                credentials == null ? InsecureChannelCredentials.create() : credentials,
                maxCalls(clusterKind)));
    }

    private record GrpcNetwork(GrpcTransport transport, long ownCluster) implements Network {
        @Override
        public String boundAddress() {
            return transport.boundAddress();
        }

        @Override
        public void advertise(String address) {
            transport.advertise(address);
        }

        @Override
        public void tellStarts(List<Long> starts) {
            transport.tellStarts(starts);
        }

        @Override
        public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
            return transport.call(address, kind, request, timeout);
        }

        @Override
        public CompletableFuture<byte[]> callInBundle(
                long clusterId, String address, int kind, byte[] request, Duration timeout) {
            return transport
                    .client()
                    .callInBundle(clusterId == 0 ? ownCluster : clusterId, address, kind, request, timeout);
        }

        @Override
        public RaftServiceClient raftService(String address) {
            return transport.client().raftService(address);
        }

        @Override
        public void close() {
            transport.close();
        }
    }

    private record GrpcCaller(GrpcClient client) implements Caller {
        @Override
        public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
            return client.call(address, kind, request, timeout);
        }

        @Override
        public CompletableFuture<byte[]> call(
                long clusterId, String address, int kind, byte[] request, Duration timeout) {
            return client.call(clusterId, address, kind, request, timeout);
        }

        @Override
        public CompletableFuture<byte[]> callInBundle(
                long clusterId, String address, int kind, byte[] request, Duration timeout) {
            return client.callInBundle(clusterId, address, kind, request, timeout);
        }

        @Override
        public RaftServiceClient raftService(String address) {
            return client.raftService(address);
        }

        @Override
        public void close() {
            client.close();
        }
    }
}
