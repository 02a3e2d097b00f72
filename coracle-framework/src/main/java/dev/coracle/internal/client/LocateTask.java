package dev.coracle.internal.client;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.request.VoidTask;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;

/**
 * A task that succeeds as soon as a {@link GroupLocator} has located its group. The task is never sent over the
 * network.
 */
record LocateTask() implements VoidTask {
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
    public void perform(TaskContext local, long deadlineNanos, Reply<Done> reply) {
        throw Check.unreachable("a client does not lead");
    }
}
