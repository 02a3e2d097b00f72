package dev.coracle.internal.assembly.process;

import dev.coracle.StartException;
import dev.coracle.StopReason;
import dev.coracle.codec.Dialect;
import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import dev.coracle.internal.foundation.settings.MemberConfiguration;
import dev.coracle.internal.foundation.world.BlockingWaitUtils;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.identity.RemovedMemberStartupCheck;
import dev.coracle.internal.management.identity.RemovedMemberStartupCheck.Answer;
import dev.coracle.internal.management.membership.JoinClusterResponse;
import dev.coracle.internal.management.membership.ReserveMemberIdTask;
import dev.coracle.internal.management.raftify.RaftifyJoinClusterResponse;
import dev.coracle.internal.requests.retry.RelayedRequest;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.rpc.StaggeredFailoverCaller;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.transport.tcp.CallException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Contacts existing cluster members at the addresses in a starting member's settings (the seed addresses). The calls
 * block, and are made before the member opens its own port.
 */
final class SeedAddressClient {
    private static final Duration DIALECT_TIMEOUT = Duration.ofSeconds(3);
    private static final long DIALECT_RETRY_NANOS = 100_000_000;

    private final MemberConfiguration<?, ?, ?> settings;
    private final World world;
    private final World.Worker worker;
    private final CompletableFuture<StopReason> stopped;

    SeedAddressClient(
            MemberConfiguration<?, ?, ?> settings,
            World world,
            World.Worker worker,
            CompletableFuture<StopReason> stopped) {
        this.settings = settings;
        this.world = world;
        this.worker = worker;
        this.stopped = stopped;
    }

    /**
     * Asks each configured address except this node's own for its identity.
     *
     * @return the responses by address; the response is empty for a node that runs the Rust library raftify
     */
    Map<String, byte[]> identifyAll() throws StartException {
        Map<String, byte[]> replies = new LinkedHashMap<>();
        try (Caller caller = world.networks().caller(settings.channelCredentials, ApplicationKindCompatibility.NONE)) {
            Map<String, CompletableFuture<byte[]>> calls = new LinkedHashMap<>();
            for (String address : settings.seedAddresses()) {
                if (!address.equals(settings.ownAddress())) {
                    calls.put(
                            address, caller.call(address, MemberRpcs.IDENTIFY.number(), new byte[0], DIALECT_TIMEOUT));
                }
            }
            for (Map.Entry<String, CompletableFuture<byte[]>> call : calls.entrySet()) {
                BlockingWaitUtils.duringStart(world.threads(), call.getValue());
                try {
                    replies.put(call.getKey(), call.getValue().join());
                } catch (CompletionException e) {
                    if (RpcClientUtils.is(CallException.Kind.UNKNOWN_METHOD, e)) {
                        // This node does not implement Coracle's RPCs, so it must run raftify, the Rust Raft library
                        // with which Coracle interoperates. Record an empty response to show that it is running.
                        replies.put(call.getKey(), new byte[0]);
                    }
                }
            }
        } catch (IllegalArgumentException e) {
            throw new StartException(StartException.Kind.UNREACHABLE, String.valueOf(e.getMessage()), e);
        }
        return replies;
    }

    /**
     * Detects whether the cluster uses the native or the raft-rs protocol, by asking the first address that responds.
     */
    Dialect dialectOf(List<String> addresses, long deadlineNanos) throws StartException {
        String lastError = "no request was sent";
        try (Caller caller = newCaller()) {
            while (world.clock().nanoTime() - deadlineNanos < 0) {
                AtomicLong untrusted = new AtomicLong();
                AtomicLong otherKinds = new AtomicLong();
                CompletableFuture<Dialect> reply = StaggeredFailoverCaller.first(
                        worker,
                        addresses,
                        StaggeredFailoverCaller.STEP_NANOS,
                        address -> dialectAt(caller, address).whenComplete((dialect, error) -> {
                            untrusted.addAndGet(error != null && RpcClientUtils.isUntrusted(error) ? 1 : 0);
                            otherKinds.addAndGet(error != null && RpcClientUtils.isOtherCluster(error) ? 1 : 0);
                        }));
                BlockingWaitUtils.duringStart(world.threads(), reply, stopped);
                try {
                    return reply.join();
                } catch (CompletionException e) {
                    if (e.getCause() instanceof IllegalArgumentException invalid) {
                        throw invalid;
                    }
                    lastError = RpcClientUtils.text(e);
                    if (RpcClientUtils.isLinkageFailure(e)) {
                        throw new IllegalStateException(lastError, e.getCause());
                    }
                }
                if (otherKinds.get()
                        == addresses.stream()
                                .filter(address -> !address.equals(settings.ownAddress()))
                                .count()) {
                    throw new StartException(StartException.Kind.REFUSED, settings.name("join") + ": " + lastError);
                }
                if (untrusted.get() == addresses.size()) {
                    throw new StartException(
                            StartException.Kind.REFUSED,
                            "the members " + addresses + " and this one do not accept each other's certificates: "
                                    + lastError);
                }
                CompletableFuture<Void> pause = new CompletableFuture<>();
                worker.schedule(() -> pause.complete(null), DIALECT_RETRY_NANOS);
                BlockingWaitUtils.duringStart(world.threads(), pause, stopped);
            }
        } catch (IllegalArgumentException e) {
            throw new StartException(StartException.Kind.UNREACHABLE, settings.name("join") + ": " + e.getMessage(), e);
        }
        throw new StartException(
                StartException.Kind.UNREACHABLE,
                "none of the members " + addresses + " answers: " + lastError + DialectSupportGuard.hint());
    }

    private static CompletableFuture<Dialect> dialectAt(Caller caller, String address) {
        return caller.call(address, MemberRpcs.DIALECT.number(), new byte[0], DIALECT_TIMEOUT)
                .thenApply(reply -> new String(reply, StandardCharsets.UTF_8)
                                .equals(ClusterIdentityFile.dialectText(Dialect.RAFT_RS))
                        ? Dialect.RAFT_RS
                        : Dialect.NATIVE)
                .exceptionallyCompose(error -> RpcClientUtils.is(CallException.Kind.UNKNOWN_METHOD, error)
                        ? CompletableFuture.completedFuture(Dialect.RAFT_RS)
                        : CompletableFuture.failedFuture(error));
    }

    JoinClusterResponse ticket(List<String> addresses, long incarnation, long deadlineNanos) throws StartException {
        ReserveMemberIdTask task = new ReserveMemberIdTask(settings.clusterName, settings.ownAddress(), incarnation);
        try (Caller caller = newCaller()) {
            CompletableFuture<JoinClusterResponse> ticket =
                    new RelayedRequest<>(caller, worker, world.clock(), addresses, task, deadlineNanos).begin();
            return BlockingWaitUtils.forTicket(world.threads(), ticket, stopped);
        }
    }

    RaftifyJoinClusterResponse raftifyTicket(List<String> addresses, long deadlineNanos) throws StartException {
        try (Caller caller = newCaller()) {
            return RaftifyJoinClusterResponse.request(
                    world, worker, stopped, caller, addresses, settings.ownAddress(), deadlineNanos);
        }
    }

    /**
     * Asks the other members whether this member has been removed from the cluster. {@code found} is the identity file
     * from this member's data directory.
     */
    Answer askIfRemoved(ClusterIdentityFile found) throws StartException {
        // After an automatic removal, the configured members may have been removed too, without knowing it. So also
        // ask the recorded peers, and believe only a majority that denies the removal.
        List<String> peers = settings.removeLostAfter == null ? List.of() : found.otherAddresses();
        List<String> others = Stream.concat(settings.seedAddresses().stream(), peers.stream())
                .distinct()
                .filter(address -> !address.equals(settings.ownAddress()))
                .toList();
        try (Caller caller = newCaller()) {
            CompletableFuture<Answer> answer =
                    RemovedMemberStartupCheck.ask(caller, others, found, (peers.size() + 1) / 2);
            BlockingWaitUtils.duringStart(world.threads(), answer, stopped);
            return answer.join();
        }
    }

    /** Returns the configured addresses, followed by the removed member's peers that are still in its cluster. */
    List<String> withRemainingPeers(ClusterIdentityFile former) throws StartException {
        try (Caller caller = newCaller()) {
            var peers = RemovedMemberStartupCheck.remainingPeers(caller, former, settings.seedAddresses());
            BlockingWaitUtils.duringStart(world.threads(), peers, stopped);
            return Stream.concat(settings.seedAddresses().stream(), peers.join().stream())
                    .distinct()
                    .toList();
        }
    }

    private Caller newCaller() {
        return world.networks().caller(settings.channelCredentials, settings.kind);
    }
}
