package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.LeaderTaskWithoutResult;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeV2;

/**
 * Makes the leader leave a joint configuration. This task does not run a {@link NewVoterQuorumCheck} to see whether the
 * new voters are available. The entry that ends the joint configuration cannot be committed without a majority of those
 * voters anyway.
 */
public record LeaveJointConsensusTask() implements LeaderTaskWithoutResult {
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
                                ConfChangeV2.LEAVE_JOINT, deadlineNanos, ReplyCallbackFactory.withoutResult(reply));
            } else {
                reply.failed(ReplyCallbackFactory.refused("the configuration is not joint"));
            }
        });
    }
}
