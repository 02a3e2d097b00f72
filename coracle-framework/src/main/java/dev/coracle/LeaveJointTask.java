package dev.coracle;

import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeV2;

/** Ends a joint configuration. It needs no check: its entry commits only if a majority of the new voters stores it. */
record LeaveJointTask() implements VoidTask {
    @Override
    public int kind() {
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
                local.node()
                        .changeConfiguration(
                                ConfChangeV2.LEAVE_JOINT,
                                deadlineNanos,
                                Replies.onDone(reply, configuration -> reply.done(Done.DONE)));
            } else {
                reply.failed(Replies.refused("the configuration is not joint"));
            }
        });
    }
}
