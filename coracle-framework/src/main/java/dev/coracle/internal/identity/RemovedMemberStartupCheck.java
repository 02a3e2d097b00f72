package dev.coracle.internal.identity;

import dev.coracle.Caller;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.directory.ClusterIdentityFile;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.RpcClientUtils;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Asks the initial members at startup whether this member was removed from the cluster while it was down. If so, the
 * member can rejoin during this start, instead of stopping and needing another restart.
 */
public final class RemovedMemberStartupCheck {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private RemovedMemberStartupCheck() {}

    /**
     * Asks the members at the given addresses whether this member was removed. The future completes with the first
     * response from the member's own cluster, or with false if there is no such response.
     *
     * <p>A result of true is reliable, but false may be outdated. In that case the member learns of its removal later
     * and stops.
     */
    public static CompletableFuture<Boolean> ask(Caller caller, List<String> addresses, ClusterIdentityFile member) {
        CompletableFuture<Boolean> removed = new CompletableFuture<>();
        byte[] request = new ByteWriter().bool(false).toByteArray();
        CompletableFuture<?>[] calls = addresses.stream()
                .map(address -> RpcClientUtils.send(caller, 0, address, CallKind.PRESENCE, request, TIMEOUT)
                        .thenApply(RpcClientUtils.decoding(address, BootstrapProbeResult::decode))
                        .thenAccept(answer -> {
                            if (answer instanceof BootstrapProbeResult.InCluster other
                                    && other.clusterId() == member.clusterId()) {
                                removed.complete(other.removed().contains(member.id()));
                            }
                        }))
                .toArray(CompletableFuture<?>[]::new);
        var unused = CompletableFuture.allOf(calls).whenComplete((done, failure) -> removed.complete(false));
        return removed;
    }
}
