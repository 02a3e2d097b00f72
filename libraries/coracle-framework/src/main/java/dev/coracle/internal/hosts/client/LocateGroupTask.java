package dev.coracle.internal.hosts.client;

import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.LeaderTaskWithoutResult;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;

/**
 * A task that succeeds as soon as a {@link ClientGroupLocator} has located its group. The task is never sent over the
 * network.
 */
record LocateGroupTask() implements LeaderTaskWithoutResult {
    @Override
    public CallKind kind() {
        return CallKind.LOCATE;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        throw Check.unreachable("the task is not sent");
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        throw Check.unreachable("a client does not lead");
    }
}
