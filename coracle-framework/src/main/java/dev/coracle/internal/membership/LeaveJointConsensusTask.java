package dev.coracle.internal.membership;

import dev.coracle.internal.base.ReplyCallbacks;
import dev.coracle.internal.base.VoidResult;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.LeaderTaskContext;
import dev.coracle.internal.request.VoidLeaderTask;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeV2;

/**
 * Leaves a joint configuration. This task needs no {@link NewVoterQuorumCheck}, because its entry can be committed only if a
 * majority of the new voters is available.
 */
public record LeaveJointConsensusTask() implements VoidLeaderTask {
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
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        local.withMembership(deadlineNanos, reply, members -> {
            if (members.configuration().isJoint()) {
                local.node()
                        .changeConfiguration(
                                ConfChangeV2.LEAVE_JOINT, deadlineNanos, ReplyCallbacks.withoutResult(reply));
            } else {
                reply.failed(ReplyCallbacks.refused("the configuration is not joint"));
            }
        });
    }
}
