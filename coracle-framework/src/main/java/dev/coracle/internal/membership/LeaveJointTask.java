package dev.coracle.internal.membership;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.request.VoidTask;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeV2;

/**
 * Leaves a joint configuration. Needs no {@link MajorityCheck}: its entry commits only if a majority of the new voters
 * stores it.
 */
public record LeaveJointTask() implements VoidTask {
    @Override
    public CallKind kind() {
        return CallKind.LEAVE_JOINT;
    }

    @Override
    public boolean isIdempotent() {
        return false;
    }

    @Override
    public void write(ByteWriter out) {}

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<Done> reply) {
        local.withMembership(deadlineNanos, reply, members -> {
            if (members.configuration().isJoint()) {
                local.node().changeConfiguration(ConfChangeV2.LEAVE_JOINT, deadlineNanos, Replies.withoutResult(reply));
            } else {
                reply.failed(Replies.refused("the configuration is not joint"));
            }
        });
    }
}
