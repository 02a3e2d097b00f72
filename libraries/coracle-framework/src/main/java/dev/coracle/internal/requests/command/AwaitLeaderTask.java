package dev.coracle.internal.requests.command;

import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.LeaderTaskWithoutResult;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.node.Reply;

/**
 * A task that succeeds once the group has a leader that has committed an entry in its own term. The task writes nothing
 * to the log.
 */
public record AwaitLeaderTask() implements LeaderTaskWithoutResult {
    @Override
    public CallKind kind() {
        return CallKind.AWAIT_LEADER;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {}

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        local.withMembership(deadlineNanos, reply, members -> reply.done(VoidResult.DONE));
    }
}
