package dev.coracle.internal.hosts.client;

import dev.coracle.Member;
import dev.coracle.Verification;
import dev.coracle.effects.EffectsControl;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.management.membership.TransferLeadershipTask;
import dev.coracle.internal.management.verify.ClusterStateVerifier;
import dev.coracle.internal.requests.effects.OutboxAdminClient;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends an operator's requests to an individual hosted group. Operators refer to replicas by host ID, while a group
 * knows only its member IDs, so this class translates between the two.
 */
public final class HostedGroupAdminClient {
    /** A group's location, together with the list of hosts at the time of the lookup. */
    private record Located(MembersReply hosts, GroupLocations.Location location) {
        GroupMetadata metadata() {
            return location.metadata();
        }

        /** Returns the group's replicas on the hosts that are still members of the cluster. */
        List<Member> members() {
            List<Member> members = new ArrayList<>();
            for (Member host : hosts.list().members()) {
                ReplicaMetadata replica = metadata().replicaOn(host.id());
                if (replica != null) {
                    Member.Role role = host.id() == location.leaderHost() ? Member.Role.LEADER : Member.Role.VOTER;
                    members.add(new Member(replica.memberId(), host.address(), role));
                }
            }
            return members;
        }

        Member on(long host) {
            return members().stream()
                    .filter(member -> MemberIds.hostOf(member.id()) == host)
                    .findFirst()
                    .orElseThrow(() -> failure(MemberIds.hostNameOf(host) + " has no replica of \""
                            + metadata().name()
                            + "\"; the hosts that have one are "
                            + members().stream()
                                    .map(member -> MemberIds.hostOf(member.id()))
                                    .toList()));
        }
    }

    private final MemberAdminClient calls;
    private final GroupRouteCache groups;
    private final Caller caller;

    public HostedGroupAdminClient(MemberAdminClient calls, GroupRouteCache groups, Caller caller) {
        this.calls = calls;
        this.groups = groups;
        this.caller = caller;
    }

    public CompletableFuture<Long> snapshot(String name, long host) {
        return run(
                name,
                MemberAdminClient.SNAPSHOT_TIMEOUT,
                group -> calls.snapshotOfReplica(group.metadata().clusterId(), group.on(host))
                        .exceptionally(error -> {
                            throw failure(
                                    RpcClientUtils.isOtherCluster(error)
                                            ? "the replica of \"" + name + "\" on " + MemberIds.hostNameOf(host)
                                                    + " is not running"
                                            : RpcClientUtils.text(error));
                        }));
    }

    // Suppresses a false warning: the null checker does not know that a Void is always null.
    @SuppressWarnings("NullAway")
    public CompletableFuture<@Nullable Void> restart(String name, long host) {
        var request = new HostRpcs.Restart(name, host);
        return run(
                name,
                MemberAdminClient.SNAPSHOT_TIMEOUT,
                group -> calls.callWhileAlive(
                                group.hosts.clusterId(), group.on(host).address(), HostRpcs.RESTART_REPLICA, request)
                        .handle((reply, error) -> {
                            if (error == null) {
                                return null;
                            }
                            throw failure(RpcClientUtils.text(error));
                        }));
    }

    // Suppresses a false warning: the null checker does not know that a Void is always null.
    @SuppressWarnings("NullAway")
    public CompletableFuture<@Nullable Void> transferLeadership(String name, long host) {
        long deadlineNanos = innerDeadline(calls.timeout());
        // The transfer enforces its own deadline, which a leader with running tasks can extend.
        AtomicBoolean isExtended = new AtomicBoolean();
        return calls.run(
                calls.timeout(),
                isExtended::get,
                () -> locate(name).thenCompose(group -> {
                    PendingRequestTracker requests = groups.forOperator(group.metadata());
                    CompletableFuture<VoidResult> done = new CompletableFuture<>();
                    new RetryingRequest<>(
                                    requests.route(),
                                    new TransferLeadershipTask(group.on(host).id()),
                                    deadlineNanos,
                                    ReplyCallbackFactory.of(
                                            done::complete,
                                            failure -> done.completeExceptionally(requests.exception(new Failure(
                                                    failure.kind(),
                                                    failure.leader(),
                                                    group.metadata().namingHosts(failure.text()),
                                                    failure.reason())))))
                            .onAwaitingTasks(() -> isExtended.set(true))
                            .begin();
                    return done.thenApply(any -> null);
                }));
    }

    // Suppresses a false warning: the null checker does not know that a Void is always null.
    @SuppressWarnings("NullAway")
    public CompletableFuture<@Nullable Void> repair(String name, long host) {
        var request = new HostRpcs.ReplicaRequest(name, new PlacementClient(calls).leftNanos(), host);
        return run(name, calls.timeout(), group -> {
            String address = group.on(host).address();
            return MemberAdminClient.failingWithIoException(
                            calls.call(group.hosts.clusterId(), address, HostRpcs.REPAIR_REPLICA, request))
                    .thenApply(reply -> null);
        });
    }

    public CompletableFuture<Verification> verify(String name, Duration timeout) {
        if (timeout.compareTo(Duration.ZERO) <= 0) {
            throw new IllegalArgumentException("timeout: " + timeout + " must be greater than 0");
        }
        Duration limit = Collections.min(List.of(timeout, PendingRequestTracker.MAX_TIMEOUT));
        long deadlineNanos = innerDeadline(limit);
        return run(name, limit, group -> {
            PendingRequestTracker requests = groups.forOperator(group.metadata());
            CompletableFuture<Verification> result = new CompletableFuture<>();
            new ClusterStateVerifier(requests, caller, null, group.metadata().clusterId(), deadlineNanos)
                    .run(group.members(), completing(result, requests));
            return result.thenApply(found -> byHosts(found, group.metadata()));
        });
    }

    public EffectsControl effects(String name) {
        return new OutboxAdminClient(
                new OutboxAdminClient.Sender() {
                    @Override
                    public <A, T extends @Nullable Object> CompletableFuture<T> send(
                            LeaderTask<A> task, Function<A, T> result) {
                        long deadlineNanos = innerDeadline(calls.timeout());
                        return run(name, calls.timeout(), group -> {
                            PendingRequestTracker requests = groups.forOperator(group.metadata());
                            CompletableFuture<A> answer = new CompletableFuture<>();
                            new RetryingRequest<>(requests.route(), task, deadlineNanos, completing(answer, requests))
                                    .begin();
                            return answer.thenApply(result);
                        });
                    }
                },
                null);
    }

    /**
     * Returns the deadline for a step of a request. It is slightly earlier than {@code limit} from now, so that the
     * step can fail with a specific error before the whole request times out.
     */
    private long innerDeadline(Duration limit) {
        return groups.nanoTime() + RetryingRequest.forwardedTimeout(limit.toNanos());
    }

    private static <T> Reply<T> completing(CompletableFuture<T> future, PendingRequestTracker requests) {
        return ReplyCallbackFactory.of(
                future::complete, failure -> future.completeExceptionally(requests.exception(failure)));
    }

    private static Verification byHosts(Verification found, GroupMetadata group) {
        Map<Long, String> digests = MemberIds.byId();
        found.digests().forEach((member, digest) -> digests.put(MemberIds.hostOf(member), digest));
        List<String> problems =
                found.problems().stream().map(group::namingHosts).toList();
        return new Verification(
                found.index(),
                digests,
                found.differing().stream().map(MemberIds::hostOf).toList(),
                found.pinningChecked(),
                problems);
    }

    private <T> CompletableFuture<T> run(String name, Duration limit, Function<Located, CompletableFuture<T>> step) {
        return calls.run(limit, () -> locate(name).thenCompose(step));
    }

    private CompletableFuture<Located> locate(String name) {

        return calls.find()
                .thenCompose(hosts -> calls.call(hosts.clusterId(), hosts.address(), HostRpcs.LOCATE, List.of(name))
                        .handle((reply, error) -> {
                            if (error != null) {
                                throw new CompletionException(MemberAdminClient.asIoException(error));
                            }
                            if (reply.found().isEmpty()) {
                                throw failure(
                                        reply.complete()
                                                ? "there is no group \"" + name
                                                        + "\"; the name of a shard ends with its number, as in carts/0"
                                                : hosts.address() + " knows no group \"" + name
                                                        + "\", and cannot reach the leader of the hosts, or they have not recorded it yet");
                            }
                            return new Located(hosts, reply.found().get(0));
                        }));
    }

    private static CompletionException failure(String text) {
        return new CompletionException(new IOException(MemberIds.namingHosts(text)));
    }
}
