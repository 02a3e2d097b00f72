package dev.coracle.internal.management.membership;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeV2;

/**
 * Makes the leader leave a joint configuration. This task does not run a {@link NewVoterQuorumCheck} to see whether the
 * new voters are available. The entry that ends the joint configuration cannot be committed without a majority of those
 * voters anyway.
 */
public record LeaveJointConsensusTask() implements DeclaredTask<LeaveJointConsensusTask, VoidResult> {
    public static final Rpc<LeaveJointConsensusTask, VoidResult> RPC =
            Rpc.of(8, Role.ADMINISTRATOR, Purpose.OPERATION, fieldsOf(LeaveJointConsensusTask.class), NOTHING);

    @Override
    public Rpc<LeaveJointConsensusTask, VoidResult> rpc() {
        return RPC;
    }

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
