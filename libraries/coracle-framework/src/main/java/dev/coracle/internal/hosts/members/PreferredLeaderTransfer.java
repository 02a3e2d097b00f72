package dev.coracle.internal.hosts.members;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.management.membership.TransferLeadershipTask;
import dev.coracle.internal.requests.retry.LeaderRequestRouter;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.host.NodeLeadership;
import java.util.List;

/**
 * Transfers the leadership to the first candidate that is a healthy, running and caught-up voter. The leader accepts no commands
 * during a transfer, so the transfer must be quick. A candidate therefore qualifies only if it applies the latest
 * entries within half an election timeout. Any replica of the group can start the transfer.
 *
 * @param candidates the member IDs, in order of preference
 * @param onAwaitingTasks called repeatedly while the leader waits for its tasks, which extends the deadline
 * @param reply receives whether the leadership moved
 */
record PreferredLeaderTransfer(
        LeaderTaskContext local,
        LeaderRequestRouter route,
        List<Long> candidates,
        long deadlineNanos,
        Runnable onAwaitingTasks,
        Reply<Boolean> reply) {
    void begin() {
        // A candidate for the leadership must show that it is not lagging by catching up within a short deadline. If
        // this replica is the only candidate, the linearizable read below serves as that test, and so gets the short
        // deadline.
        long readDeadlineNanos =
                candidates.equals(List.of(local.node().id())) ? local.clock().nanoTime() + proofNanos() : deadlineNanos;
        local.node().read(readDeadlineNanos, ReplyCallbackFactory.onDone(reply, index -> consider(0, index)));
    }

    private long proofNanos() {
        long leftNanos = deadlineNanos - local.clock().nanoTime();
        return Math.max(1, Math.min(leftNanos, local.electionNanos() / 2));
    }

    private void consider(int position, long index) {
        if (position == candidates.size()
                || candidates.get(position) == local.node().view().leader()) {
            reply.done(false);
            return;
        }
        long id = candidates.get(position);
        Runnable next = () -> consider(position + 1, index);
        if (!local.replica().membership().configuration().voters().contains(id)) {
            next.run();
        } else if (id != local.node().id()) {
            var unused = local.successors()
                    .find(local, List.of(id), index, proofNanos(), false)
                    .thenAccept(found -> {
                        if (found == id) {
                            transfer(id, next);
                        } else if (deadlineNanos - local.clock().nanoTime() > 0) {
                            next.run();
                        } else {
                            reply.failed(ReplyCallbackFactory.failure(
                                    Failure.Kind.TIMED_OUT, MemberIds.nameOf(id) + " was not ready to lead in time"));
                        }
                    });
        } else if (local.application().isRunning() && NodeLeadership.isHealthy(local.node())) {
            transfer(id, next);
        } else {
            next.run();
        }
    }

    /**
     * Requests a leadership transfer to the member {@code id}. Runs {@code onDeclined} if that member declines because
     * its disk is full or its state machine is stalled.
     */
    private void transfer(long id, Runnable onDeclined) {
        Reply<VoidResult> outcome = ReplyCallbackFactory.of(done -> reply.done(true), failure -> {
            if (failure.kind() == Failure.Kind.REFUSED_TRANSFER) {
                onDeclined.run();
            } else {
                reply.failed(failure);
            }
        });
        new RetryingRequest<>(route, new TransferLeadershipTask(id), deadlineNanos, outcome)
                .onAwaitingTasks(onAwaitingTasks)
                .begin();
    }
}
