package dev.coracle.internal.foundation.world;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.tcp.TlsCredentials;
import dev.coracle.transport.tcp.internal.endpoint.TcpClient;
import dev.coracle.transport.tcp.internal.endpoint.TcpTransport;
import dev.coracle.transport.tcp.internal.local.TcpSettings;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import dev.coracle.transport.tcp.internal.spi.RaftifyService;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Connects members and clients through TCP. */
public final class TcpNetworkFactory implements World.Networks {
    /**
     * The maximum number of concurrent RPC calls for a member of the key-value store. Up to 28,672 of them can be long
     * polls from lock waiters and watches, and the rest are left for other calls.
     */
    private static final int STORE_CALLS = 40_000;

    /**
     * The maximum number of concurrent RPC calls of a host. One group may use only three quarters of this limit. The
     * factor of 4/3 therefore allows a key-value store to serve as many calls on a host as it does standalone.
     */
    private static final int HOST_CALLS = STORE_CALLS * 4 / 3;

    private static final long MAX_QUEUE_BYTES = 32 << 20;

    private static int maxCalls(String clusterKind) {
        return switch (clusterKind) {
            case ApplicationKindCompatibility.STORE -> STORE_CALLS;
            // Set no overall limit for a client of multi-group hosts, because that client already limits the pending
            // calls of each group. A flood of calls could exhaust an overall limit, and the client's pings would then
            // fail.
            case ApplicationKindCompatibility.HOST -> Integer.MAX_VALUE;
            default -> TcpSettings.DEFAULT_MAX_CALLS;
        };
    }

    @Override
    public Network bind(World.Binding binding) throws IOException {
        return bind(binding, false);
    }

    @Override
    public Network bindHost(World.Binding binding) throws IOException {
        return bind(binding, true);
    }

    private Network bind(World.Binding binding, boolean host) throws IOException {
        TcpSettings settings = new TcpSettings();
        settings.host = host;
        settings.id = binding.id();
        settings.clusterId = binding.clusterId();
        settings.incarnation = binding.incarnation();
        settings.dialect = binding.dialect();
        settings.listenAddress = HostPort.parse(binding.listenAddress(), "listenAddress");
        settings.snapshots = binding.snapshots();
        settings.maxIncomingSnapshots = binding.maxSnapshotTransfers();
        settings.maxOutgoingSnapshots = binding.maxSnapshotTransfers();
        settings.snapshotBytesPerSecond = binding.snapshotBytesPerSecond();
        settings.random = binding.random();
        settings.admission = binding.admission();
        settings.maxCalls = host ? HOST_CALLS : maxCalls(binding.admission().clusterKind());
        settings.listener = binding.listener();
        settings.callHandler = binding.callHandler();
        settings.raftServiceHandler = binding.raftServiceHandler();
        settings.serverCredentials = binding.serverCredentials();
        settings.channelCredentials = binding.channelCredentials();
        // A send queue fills up if its peer stops reading. A host has more peers, so it gives each a smaller share.
        settings.maxQueueBytes = Math.min(Runtime.getRuntime().maxMemory() / (host ? 16 : 8), MAX_QUEUE_BYTES);
        if (host) {
            // With few processors, use only one thread, because a second would add nothing but the cost of waking it.
            settings.ioThreads = Runtime.getRuntime().availableProcessors() > 2 ? 2 : 1;
        }
        TcpTransport transport = TcpTransport.bind(settings);
        if (host) {
            // Let the transport complete the futures of calls on its own network thread. This does not block that
            // thread, because each group decodes the responses on its own worker thread.
            transport.client().completeBundlesInline();
        }
        return new TcpNetwork(transport, binding.clusterId(), host);
    }

    @Override
    public Caller caller(@Nullable TlsCredentials credentials) {
        return caller(credentials, ApplicationKindCompatibility.NONE);
    }

    @Override
    public Caller caller(@Nullable TlsCredentials credentials, String clusterKind) {
        TcpClient client = TcpClient.open(0, clusterKind, credentials, maxCalls(clusterKind));
        if (clusterKind.equals(ApplicationKindCompatibility.HOST)) {
            client.completeBundlesInline();
        }
        return new TcpCaller(client);
    }

    private record TcpNetwork(TcpTransport transport, long ownCluster, boolean host) implements Network {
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
        public Network attach(
                long group, long memberId, long clusterId, SnapshotStore snapshots, CallHandler callHandler) {
            return new GroupNetwork(
                    transport.attach(group, memberId, clusterId, snapshots, callHandler), clusterId, boundAddress());
        }

        @Override
        public void flush() {
            if (host) {
                transport.flushAll();
            }
        }

        /**
         * Sends an RPC call. On a multi-group host, a non-zero {@code clusterId} selects the target group, because each
         * group has its own cluster ID. A standalone member ignores the argument, and always uses its own cluster ID.
         */
        @Override
        public CompletableFuture<byte[]> call(
                long clusterId, String address, int kind, byte[] request, Duration timeout) {
            return transport
                    .client()
                    .call(host && clusterId != 0 ? clusterId : ownCluster, address, kind, request, timeout);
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
        public RaftifyService raftService(String address) {
            return transport.client().raftService(address);
        }

        @Override
        public boolean isReceiving(String address, Duration within) {
            return transport.client().isReceiving(address, within);
        }

        @Override
        public void close() {
            transport.close();
        }
    }

    private record GroupNetwork(TcpTransport.Group transport, long ownCluster, String boundAddress) implements Network {
        /** Does nothing, because the host advertises the address for all its groups. */
        @Override
        public void advertise(String address) {}

        @Override
        public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
            return call(ownCluster, address, kind, request, timeout);
        }

        @Override
        public CompletableFuture<byte[]> call(
                long clusterId, String address, int kind, byte[] request, Duration timeout) {
            return transport.client().call(clusterId == 0 ? ownCluster : clusterId, address, kind, request, timeout);
        }

        @Override
        public CompletableFuture<byte[]> callInBundle(
                long clusterId, String address, int kind, byte[] request, Duration timeout) {
            return transport
                    .client()
                    .callInBundle(clusterId == 0 ? ownCluster : clusterId, address, kind, request, timeout);
        }

        @Override
        public boolean isReceiving(String address, Duration within) {
            return transport.client().isReceiving(address, within);
        }

        @Override
        public void close() {
            transport.detach();
        }
    }

    private record TcpCaller(TcpClient client) implements Caller {
        @Override
        public void completeInline(int maxBytes) {
            client.completeBundlesInline(maxBytes);
        }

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
        public RaftifyService raftService(String address) {
            return client.raftService(address);
        }

        @Override
        public boolean isReceiving(String address, Duration within) {
            return client.isReceiving(address, within);
        }

        @Override
        public void close() {
            client.close();
        }
    }
}
