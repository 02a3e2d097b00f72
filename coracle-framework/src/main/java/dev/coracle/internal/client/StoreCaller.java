package dev.coracle.internal.client;

import dev.coracle.Caller;
import dev.coracle.internal.base.Kinds;
import dev.coracle.internal.base.Refusal;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.MemberList;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The caller of a store's client, whose addresses may be those of single members or of hosts. Each refuses calls that expect the
 * other kind, unread. So until the client is bound to a cluster, a call that a host has refused is sent again as one for hosts.
 * Thread-safe.
 */
public final class StoreCaller implements Caller {
    private final Caller members;
    private final Supplier<Caller> newHostCaller;
    private volatile @Nullable ClusterBinding cluster;

    /** Opened when the first host has answered. Written under this, like {@link #closed}. */
    private volatile @Nullable Caller hosts;

    private boolean closed;

    /** @param callers opens a caller for a kind of cluster */
    public StoreCaller(Function<String, Caller> callers) {
        members = callers.apply(Kinds.STORE);
        newHostCaller = () -> callers.apply(Kinds.HOST);
    }

    /** Sets whose cluster decides the kind of the calls. */
    void follow(ClusterBinding binding) {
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

    private CompletableFuture<byte[]> send(Function<Caller, CompletableFuture<byte[]>> call) {
        ClusterBinding binding = cluster;
        MemberList known = binding == null ? null : binding.members();
        if (known != null && !known.members().isEmpty()) {
            return call.apply(known.kind().equals(Kinds.HOST) ? hosts() : members);
        }
        return call.apply(members)
                .exceptionallyCompose(error -> Calls.isOtherCluster(error)
                                && Refusal.OTHER_KIND.isIn(Calls.text(error), Kinds.describe(Kinds.HOST))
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
        // A closed caller fails every call.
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
