package dev.coracle.internal.backup;

import dev.coracle.Member;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Logging;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.request.PendingRequests;
import dev.coracle.internal.request.Route;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.rpc.Calls;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the snapshots that somebody asks this member for. A linearizable read comes first, so that the member has applied
 * everything that was acknowledged before the request; the node's snapshot then covers all that it has applied.
 */
public final class SnapshotTaker {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    private final Supplier<@Nullable TaskContext> running;
    private final Supplier<List<Member>> members;
    private final Route route;
    private final long requestNanos;

    /** How long a snapshot waits for an election. */
    private final long patienceNanos;

    public SnapshotTaker(
            Supplier<@Nullable TaskContext> running,
            Supplier<List<Member>> members,
            Route route,
            Duration requestTimeout,
            long electionNanos) {
        this.running = running;
        this.members = members;
        this.route = route;
        this.requestNanos = Collections.min(List.of(requestTimeout, PendingRequests.LONGEST))
                .toNanos();
        this.patienceNanos = Math.min(3 * electionNanos, requestNanos / 2);
    }

    /** Takes a snapshot of everything that was acknowledged before; fails without a leader. */
    void takeComplete(long deadlineNanos, Reply<SnapshotMetadata> reply) {
        TaskContext local = running.get();
        if (local == null) {
            reply.failed(route.notRunning());
            return;
        }
        RaftNode node = local.node();
        node.read(
                within(requestNanos, deadlineNanos),
                Replies.onDone(reply, index -> node.snapshot(deadlineNanos, reply)));
    }

    /** The same, except that a member that reaches no leader settles for what it knows to be committed. */
    public void take(long deadlineNanos, Reply<SnapshotMetadata> reply) {
        TaskContext local = running.get();
        if (local == null) {
            reply.failed(route.notRunning());
            return;
        }
        long untilNanos = within(patienceNanos, deadlineNanos);
        local.node().read(untilNanos, new Reply<>() {
            @Override
            public void done(Long index) {
                local.node().snapshot(deadlineNanos, reply);
            }

            @Override
            public void failed(Failure failure) {
                // A read that is refused at once, as under overload, says nothing about the leader.
                if (failure.kind() == Failure.Kind.STOPPED || route.nanoTime() - untilNanos < 0) {
                    reply.failed(failure);
                } else {
                    takeUnconfirmed(local, deadlineNanos, reply);
                }
            }
        });
    }

    /** A failed read does not tell a missing leader from a lagging member, so the others are asked whether they lead. */
    private void takeUnconfirmed(TaskContext local, long deadlineNanos, Reply<SnapshotMetadata> reply) {
        List<CompletableFuture<Boolean>> leading =
                members.get().stream().map(member -> leads(local, member)).toList();
        var unused = CompletableFuture.allOf(leading.toArray(CompletableFuture[]::new))
                .thenRun(() -> {
                    if (leading.stream().anyMatch(CompletableFuture::join)) {
                        takeComplete(deadlineNanos, reply);
                    } else {
                        LOG.warn(
                                "{} reaches no leader: its snapshot covers only what it knows to be committed",
                                Ids.nameOf(local.node().id()));
                        local.node().snapshot(deadlineNanos, reply);
                    }
                });
    }

    private CompletableFuture<Boolean> leads(TaskContext local, Member member) {
        boolean believed = local.node().view().leader() == member.id();
        if (member.id() == local.node().id()) {
            return CompletableFuture.completedFuture(believed);
        }
        return Calls.members(
                        local.caller(), local.file().clusterId(), member.address(), Duration.ofNanos(patienceNanos / 2))
                .handle((list, error) -> error == null
                        ? list.leader() == member.id()
                        // Older versions and raftify refuse the question, which shows at least that they run.
                        : believed
                                && Calls.leaderFailure(error, member.id()).certainty() == Failure.Certainty.NOT_DONE);
    }

    private long within(long nanos, long deadlineNanos) {
        long now = route.nanoTime();
        return now + Math.min(nanos, deadlineNanos - now);
    }
}
