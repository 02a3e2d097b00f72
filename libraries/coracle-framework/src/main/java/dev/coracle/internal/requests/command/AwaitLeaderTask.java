package dev.coracle.internal.requests.command;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Reply;

/**
 * A task that succeeds once the group has a leader that has committed an entry in its own term. The task writes nothing
 * to the log.
 */
public record AwaitLeaderTask() implements DeclaredTask<AwaitLeaderTask, VoidResult> {
    public static final Rpc<AwaitLeaderTask, VoidResult> RPC = Rpc.of(
                    100, Role.MEMBER, Purpose.OPERATION, fieldsOf(AwaitLeaderTask.class), NOTHING)
            .retried(Rpc.Retry.ON_TIMEOUT);

    @Override
    public Rpc<AwaitLeaderTask, VoidResult> rpc() {
        return RPC;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        local.withMembership(deadlineNanos, reply, members -> reply.done(VoidResult.DONE));
    }
}
