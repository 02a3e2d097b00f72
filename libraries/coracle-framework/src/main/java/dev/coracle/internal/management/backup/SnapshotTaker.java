package dev.coracle.internal.management.backup;

import dev.coracle.Member;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.PendingRequestTracker;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.raft.SnapshotMetadata;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes snapshots on request. A linearizable read comes first, so that the snapshot covers everything that was
 * acknowledged before the request.
 */
public final class SnapshotTaker {

    private final Supplier<@Nullable LeaderTaskContext> context;
    private final Supplier<List<Member>> members;
    private final LeaderRequestRouter route;
    private final long requestTimeoutNanos;

    /** How long a snapshot request waits for a leader to be elected. */
    private final long leaderTimeoutNanos;

    public SnapshotTaker(
            Supplier<@Nullable LeaderTaskContext> context,
            Supplier<List<Member>> members,
            LeaderRequestRouter route,
            Duration requestTimeout,
            long electionNanos) {
        this.context = context;
        this.members = members;
        this.route = route;
        this.requestTimeoutNanos = Collections.min(List.of(requestTimeout, PendingRequestTracker.MAX_TIMEOUT))
                .toNanos();
        this.leaderTimeoutNanos = Math.min(3 * electionNanos, requestTimeoutNanos / 2);
    }

    /** Takes a snapshot that covers all previously acknowledged writes. Fails if there is no leader. */
    void takeComplete(long deadlineNanos, Reply<SnapshotMetadata> reply) {
        LeaderTaskContext local = context.get();
        if (local == null) {
            reply.failed(route.notRunning());
            return;
        }
        RaftNode node = local.node();
        node.read(
                cappedDeadline(requestTimeoutNanos, deadlineNanos),
                ReplyCallbackFactory.onDone(reply, index -> node.snapshot(deadlineNanos, reply)));
    }

    /**
     * Takes a snapshot like {@link #takeComplete}. If no leader is reachable, the snapshot covers only the entries that
     * this member knows to be committed.
     */
    public void take(long deadlineNanos, Reply<SnapshotMetadata> reply) {
        LeaderTaskContext local = context.get();
        if (local == null) {
            reply.failed(route.notRunning());
            return;
        }
        long readDeadlineNanos = cappedDeadline(leaderTimeoutNanos, deadlineNanos);
        local.node().read(readDeadlineNanos, new Reply<>() {
            @Override
            public void done(Long index) {
                local.node().snapshot(deadlineNanos, reply);
            }

            @Override
            public void failed(Failure failure) {
                // If the read has timed out, the cluster may have no leader, so try to take the snapshot without one.
                // Pass any other failure, such as an overload, to the caller.
                if (failure.kind() == Failure.Kind.STOPPED || route.nanoTime() - readDeadlineNanos < 0) {
                    reply.failed(failure);
                } else {
                    takeUnconfirmed(local, deadlineNanos, reply);
                }
            }
        });
    }

    /**
     * Takes a snapshot of the local state if the cluster has no leader. Called after the linearizable read that
     * normally precedes a snapshot has timed out. Because that read also times out when this member merely lags, this
     * method first asks every member whether it is the leader.
     */
    private void takeUnconfirmed(LeaderTaskContext local, long deadlineNanos, Reply<SnapshotMetadata> reply) {
        List<CompletableFuture<Boolean>> leading =
                members.get().stream().map(member -> isLeader(local, member)).toList();
        var unused = CompletableFuture.allOf(leading.toArray(CompletableFuture[]::new))
                .thenRun(() -> {
                    if (leading.stream().anyMatch(CompletableFuture::join)) {
                        takeComplete(deadlineNanos, reply);
                    } else {
                        local.replica()
                                .log()
                                .warn(
                                        "{} cannot reach a leader: its snapshot covers only what it knows to be committed",
                                        MemberIds.nameOf(local.node().id()));
                        local.node().snapshot(deadlineNanos, reply);
                    }
                });
    }

    private CompletableFuture<Boolean> isLeader(LeaderTaskContext local, Member member) {
        boolean presumedLeader = local.node().view().leader() == member.id();
        if (member.id() == local.node().id()) {
            return CompletableFuture.completedFuture(presumedLeader);
        }
        return RpcClientUtils.members(
                        local.caller(),
                        local.identity().clusterId(),
                        member.address(),
                        Duration.ofNanos(leaderTimeoutNanos / 2))
                .handle((list, error) -> error == null
                        ? list.leader() == member.id()
                        // Nodes of raftify (a Rust Raft framework) refuse the request for the member
                        // list. If the presumed leader refuses, it is at least running, so assume that it still leads.
                        : presumedLeader
                                && RpcClientUtils.leaderFailure(error, member.id())
                                                .certainty()
                                        == Failure.Certainty.NOT_DONE);
    }

    private long cappedDeadline(long timeoutNanos, long deadlineNanos) {
        long now = route.nanoTime();
        return now + Math.min(timeoutNanos, deadlineNanos - now);
    }
}
