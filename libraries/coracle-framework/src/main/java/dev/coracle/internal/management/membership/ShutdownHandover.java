package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.MemberLogger;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.settings.MemberTiming;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.PausableLeaderBackgroundWork;
import dev.coracle.internal.state.machine.ReplicatedState;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;
import dev.coracle.raft.ConfState;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Gives up this member's leadership: on request, or before the member closes. */
public final class ShutdownHandover {
    private final DeferredRaftNodeReference node;
    private final ReplicatedState<?, ?> replica;
    private final Supplier<@Nullable LeaderTaskContext> context;
    private final MemberLogger log;
    private final MemberTiming timing;

    public ShutdownHandover(
            DeferredRaftNodeReference node,
            ReplicatedState<?, ?> replica,
            Supplier<@Nullable LeaderTaskContext> context,
            MemberLogger log,
            MemberTiming timing) {
        this.node = node;
        this.replica = replica;
        this.context = context;
        this.log = log;
        this.timing = timing;
    }

    /** Steps down if this node leads in the given term. */
    public void stepDown(long term, long deadlineNanos, Reply<VoidResult> reply) {
        RaftNode running = node.get();
        if (running == null) {
            reply.failed(node.notRunning());
            return;
        }
        running.stepDown(term, deadlineNanos, new Reply<>() {
            @Override
            public void done(Long next) {
                reply.done(VoidResult.DONE);
            }

            @Override
            public void failed(Failure failure) {
                reply.failed(
                        failure.kind() == Failure.Kind.NOT_LEADER
                                ? ReplyCallbackFactory.refused("term: " + MemberIds.nameOf(node.id())
                                        + " is not the leader in term " + Long.toUnsignedString(term))
                                : failure);
            }
        });
    }

    /**
     * Transfers leadership to another voter if this node is the leader, so that stopping this node does not leave the
     * cluster without a leader. The returned future completes when the transfer has succeeded or failed, which takes
     * about one election timeout at most after the running tasks have finished, and the latest outcomes of
     * commands have been recorded.
     */
    public CompletableFuture<?> handOver() {
        LeaderTaskContext local = context.get();
        return local == null
                ? CompletableFuture.completedFuture(VoidResult.DONE)
                : transfer(local).thenCompose(done -> local.recorder().beforeStop());
    }

    private CompletableFuture<?> transfer(LeaderTaskContext local) {
        ConfState configuration = replica.membership().configuration();
        boolean alone = configuration.voters().size() <= 1 && !configuration.isJoint();
        if (node.hasStopped() || local.node().view().leader() != node.id()) {
            return CompletableFuture.completedFuture(VoidResult.DONE);
        }
        if (alone) {
            return withdrawTaskStarts(local);
        }
        CompletableFuture<Failure> finished = new CompletableFuture<>();
        long timeoutNanos = Math.min(timing.electionNanos(), timing.requestNanos());
        local.handOver(configuration.voters(), true, timing.nanoTime() + timeoutNanos, new Reply<VoidResult>() {
            @Override
            public void done(VoidResult nothing) {
                throw Check.unreachable("a handover always reports its outcome as a failure");
            }

            @Override
            public void failed(Failure outcome) {
                finished.complete(outcome);
            }
        });
        return finished.thenAccept(this::logHandOver);
    }

    /** Lets the only voter record that its running tasks end with a planned stop, so that they do not count as crashes. */
    private CompletableFuture<?> withdrawTaskStarts(LeaderTaskContext local) {
        PausableLeaderBackgroundWork work = local.ownWork();
        if (work == null || work.finishTasks()) {
            return CompletableFuture.completedFuture(VoidResult.DONE);
        }
        CompletableFuture<VoidResult> held = new CompletableFuture<>();
        Runnable onHeld = () -> held.complete(VoidResult.DONE);
        work.hold(onHeld);
        local.timer().schedule(onHeld, timing.electionNanos());
        return held;
    }

    private void logHandOver(Failure outcome) {
        if (outcome.kind() == Failure.Kind.NOT_LEADER) {
            log.event(
                    "{} transferred leadership to {}", MemberIds.nameOf(node.id()), MemberIds.nameOf(outcome.leader()));
        } else {
            log.event("{} could not transfer leadership: {}", MemberIds.nameOf(node.id()), outcome.text());
        }
    }
}
