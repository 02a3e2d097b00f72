package dev.coracle.internal.assembly.member;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.node.NodeView;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Takes checkpoints between a process's handover and its close, so that its next start replays no commands. */
public final class ClosingCheckpoints {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** The close must wait for each state machine that is creating a checkpoint, so only a few do at a time. */
    private static final int CONCURRENCY = 8;

    private final Queue<LeaderTaskContext> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicInteger busy = new AtomicInteger(CONCURRENCY);
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private final long deadlineNanos;

    private ClosingCheckpoints(long deadlineNanos) {
        this.deadlineNanos = deadlineNanos;
    }

    /** Takes the checkpoints that are useful and safe. The future completes within five seconds, and never fails. */
    public static CompletableFuture<?> take(MemberResources process, List<LeaderTaskContext> members) {
        ClosingCheckpoints checkpoints = new ClosingCheckpoints(process.timing.nanoTime() + TIMEOUT_NANOS);
        checkpoints.waiting.addAll(members);
        if (!members.isEmpty()) {
            process.timer.schedule(() -> checkpoints.ended.complete(false), TIMEOUT_NANOS);
        }
        for (int i = 0; i < CONCURRENCY; i++) {
            checkpoints.takeNext();
        }
        return checkpoints.ended;
    }

    private void takeNext() {
        LeaderTaskContext local = ended.isDone() ? null : waiting.poll();
        if (local != null) {
            local.node()
                    .status(
                            deadlineNanos,
                            ReplyCallbackFactory.of(
                                    status -> replace(local, status.snapshot().index()), failure -> takeNext()));
        } else if (busy.decrementAndGet() == 0) {
            ended.complete(true);
        }
    }

    private void replace(LeaderTaskContext local, long snapshotIndex) {
        NodeView view = local.node().view();
        // Without a leader, no record of the outcomes can arrive.
        boolean staysUnchecked =
                view.leader() == RawNode.NONE && local.replica().outcomes().awaitsRecord(view.applied(), view.term());
        if (!staysUnchecked && local.replica().beginClosingCheckpoint(snapshotIndex)) {
            local.node().snapshot(deadlineNanos, ReplyCallbackFactory.of(done -> takeNext(), failure -> takeNext()));
        } else {
            takeNext();
        }
    }
}
