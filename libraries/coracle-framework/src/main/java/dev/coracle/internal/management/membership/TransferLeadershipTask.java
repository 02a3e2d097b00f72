package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.LeaderTaskSender;
import dev.coracle.internal.requests.retry.LeaderTaskWithoutResult;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.node.NodeView;
import dev.coracle.node.Reply;

/** Transfers leadership to a voter, which then keeps it even if another voter has a higher priority. */
public record TransferLeadershipTask(long target) implements LeaderTaskWithoutResult {
    @Override
    public CallKind kind() {
        return CallKind.TRANSFER;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        out.int64(target);
    }

    public static TransferLeadershipTask read(ByteReader in) throws MalformedException {
        TransferLeadershipTask read = new TransferLeadershipTask(in.int64("target"));
        in.end("transfer");
        return read;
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
