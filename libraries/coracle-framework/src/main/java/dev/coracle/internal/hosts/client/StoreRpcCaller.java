package dev.coracle.internal.hosts.client;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The RPC caller for a client of the key-value store. The store may run on standalone members or on hosts, and the
 * client does not know in advance which it is. The two kinds of server need different RPC callers, and each refuses
 * calls that are meant for the other. Until the client has found its cluster, this class therefore calls an address as
 * a standalone member first, and calls it again as a host if a host refuses the first call. Thread-safe.
 */
public final class StoreRpcCaller implements Caller {
    private final Caller members;
    private final Supplier<Caller> newHostCaller;
    private volatile @Nullable ClientClusterMembershipTracker cluster;

    /**
     * The RPC client for calling multi-group hosts, which is opened when a host first responds. Written only while
     * holding the lock on {@code this}.
     */
    private volatile @Nullable Caller hosts;

    /** Whether this object has been closed. Guarded by {@code this}. */
    private boolean closed;

    /**
     * Creates a caller that initially expects standalone members.
     *
     * @param callers opens a caller for a given kind of cluster
     */
    public StoreRpcCaller(Function<String, Caller> callers) {
        members = callers.apply(ApplicationKindCompatibility.STORE);
        newHostCaller = () -> callers.apply(ApplicationKindCompatibility.HOST);
    }

    /**
     * Sets the tracker that discovers the client's cluster. Once the cluster is known, this caller uses the tracker to
     * decide whether it is calling standalone members or multi-group hosts.
     */
    public void follow(ClientClusterMembershipTracker binding) {
        cluster = binding;
    }

    @Override
    public CompletableFuture<byte[]> call(String address, int kind, byte[] request, Duration timeout) {
        return send(caller -> caller.call(address, kind, request, timeout));
    }

    @Override
    public CompletableFuture<byte[]> call(long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return send(caller -> caller.call(clusterId, address, kind, request, timeout));
    }

    @Override
    public CompletableFuture<byte[]> callInBundle(
            long clusterId, String address, int kind, byte[] request, Duration timeout) {
        return send(caller -> caller.callInBundle(clusterId, address, kind, request, timeout));
    }

    @Override
    public boolean isReceiving(String address, Duration within) {
        Caller open = hosts;
        return members.isReceiving(address, within) || (open != null && open.isReceiving(address, within));
    }

    private CompletableFuture<byte[]> send(Function<Caller, CompletableFuture<byte[]>> call) {
        ClientClusterMembershipTracker binding = cluster;
        MemberList known = binding == null ? null : binding.members();
        if (known != null && !known.members().isEmpty()) {
            return call.apply(known.kind().equals(ApplicationKindCompatibility.HOST) ? hosts() : members);
        }
        return call.apply(members)
                .exceptionallyCompose(error -> RpcClientUtils.isOtherCluster(error)
                                && PhraseMatcher.ofRefusedCall(RpcClientUtils.text(error)) == Reason.CLUSTER_OF_HOSTS
                        ? call.apply(hosts())
                        : CompletableFuture.failedFuture(error));
    }

    private Caller hosts() {
        Caller open = hosts;
        return open == null ? openHosts() : open;
    }

    private synchronized Caller openHosts() {
        if (hosts == null && !closed) {
            hosts = newHostCaller.get();
        }
        // The RPC client for hosts is null only after close(). In that case return the closed RPC client for standalone
        // members, which fails every call.
        return Objects.requireNonNullElse(hosts, members);
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        members.close();
        Caller open = hosts;
        if (open != null) {
            open.close();
        }
    }
}
