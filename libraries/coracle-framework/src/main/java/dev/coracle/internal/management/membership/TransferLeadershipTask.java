package dev.coracle.internal.management.membership;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.LeaderTaskSender;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.NodeView;
import dev.coracle.node.Reply;

/** Transfers leadership to a voter, which then keeps it even if another voter has a higher priority. */
public record TransferLeadershipTask(long target) implements DeclaredTask<TransferLeadershipTask, VoidResult> {
    public static final Rpc<TransferLeadershipTask, VoidResult> RPC = Rpc.of(
                    9,
                    Role.ADMINISTRATOR,
                    Purpose.OPERATION,
                    fieldsOf(TransferLeadershipTask.class).exact("transfer"),
                    NOTHING)
            .retried(Rpc.Retry.ON_FAILURE);

    @Override
    public Rpc<TransferLeadershipTask, VoidResult> rpc() {
        return RPC;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        NodeView view = local.node().view();
        if (target == local.node().id() && target == view.leader()) {
            local.successors().pin(view.term());
        }
        local.withMembership(deadlineNanos, reply, members -> {
            if (members.configuration().voters().contains(target)) {
                local.transferOnRequest(
                        target,
                        deadlineNanos,
                        ReplyCallbackFactory.onDone(reply, leader -> pinTarget(local, deadlineNanos, reply)));
            } else {
                reply.failed(ReplyCallbackFactory.refused("id: " + Long.toUnsignedString(target) + " is not a voter"));
            }
        });
    }

    /**
     * Repeats this request to the new leader, which cannot otherwise tell it from a handover after a fault. The wait is
     * short, because a leader that is behind pins itself immediately, but responds late.
     */
    private void pinTarget(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        String address = local.contacts().addressOf(target);
        if (target == local.node().id()
                || address == null
                || !local.successors().hasPriorities()) {
            reply.done(VoidResult.DONE);
            return;
        }
        Reply<VoidResult> once = ReplyCallbackFactory.once(reply);
        var unused = LeaderTaskSender.send(local.caller(), 0, address, this, false, 2 * local.electionNanos())
                .whenComplete((response, error) -> once.done(VoidResult.DONE));
        long leftNanos =
                Math.min(local.electionNanos(), deadlineNanos - local.clock().nanoTime());
        local.timer().schedule(() -> once.done(VoidResult.DONE), Math.max(0, leftNanos / 2));
    }
}
