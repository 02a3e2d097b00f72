package dev.coracle.internal.membership;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.MemberLog;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.local.NodeSlot;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.settings.Timing;
import dev.coracle.internal.state.Replica;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;
import dev.coracle.raft.ConfState;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Gives up this member's leadership: on request, or before the member closes. */
public final class Leadership {
    private final NodeSlot node;
    private final Replica<?, ?> replica;
    private final Supplier<@Nullable TaskContext> context;
    private final MemberLog log;
    private final Timing timing;

    public Leadership(
            NodeSlot node,
            Replica<?, ?> replica,
            Supplier<@Nullable TaskContext> context,
            MemberLog log,
            Timing timing) {
        this.node = node;
        this.replica = replica;
        this.context = context;
        this.log = log;
        this.timing = timing;
    }

    /** Steps down if this node leads in the given term. */
    public void stepDown(long term, long deadlineNanos, Reply<Done> reply) {
        RaftNode running = node.get();
        if (running == null) {
            reply.failed(node.notRunning());
            return;
        }
        running.stepDown(term, deadlineNanos, new Reply<>() {
            @Override
            public void done(Long next) {
                reply.done(Done.DONE);
            }

            @Override
            public void failed(Failure failure) {
                reply.failed(
                        failure.kind() == Failure.Kind.NOT_LEADER
                                ? Replies.refused("term: " + Ids.nameOf(node.id()) + " does not lead in term "
                                        + Long.toUnsignedString(term))
                                : failure);
            }
        });
    }

    /**
     * Transfers leadership to another voter if this node leads, so that stopping it does not leave the cluster
     * leaderless. The future completes with the transfer, after at most an election timeout.
     */
    public CompletableFuture<?> handOver() {
        TaskContext local = context.get();
        ConfState configuration = replica.membership().configuration();
        boolean alone = configuration.voters().size() <= 1 && !configuration.isJoint();
        if (local == null || node.hasStopped() || alone || local.node().view().leader() != node.id()) {
            return CompletableFuture.completedFuture(Done.DONE);
        }
        CompletableFuture<Failure> finished = new CompletableFuture<>();
        long timeoutNanos = Math.min(timing.electionNanos(), timing.requestNanos());
        local.handOver(configuration.voters(), timing.nanoTime() + timeoutNanos, new Reply<Done>() {
            @Override
            public void done(Done nothing) {
                throw Check.unreachable("a handover always reports its outcome as a failure");
            }

            @Override
            public void failed(Failure outcome) {
                finished.complete(outcome);
            }
        });
        return finished.thenAccept(this::logHandOver);
    }

    private void logHandOver(Failure outcome) {
        if (outcome.kind() == Failure.Kind.NOT_LEADER) {
            log.event("{} has handed over to {}", Ids.nameOf(node.id()), Ids.nameOf(outcome.leader()));
        } else {
            log.event("{} has not handed over: {}", Ids.nameOf(node.id()), outcome.text());
        }
    }
}
