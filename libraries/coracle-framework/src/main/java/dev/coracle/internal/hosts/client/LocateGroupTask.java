package dev.coracle.internal.hosts.client;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;

/**
 * A task that succeeds as soon as a {@link ClientGroupLocator} has located its group. The task is never sent over the
 * network.
 */
record LocateGroupTask() implements DeclaredTask<LocateGroupTask, VoidResult> {
    private static final Rpc<LocateGroupTask, VoidResult> UNSENT = Rpc.of(
                    0, Role.CLIENT, Purpose.OPERATION, fieldsOf(LocateGroupTask.class), NOTHING)
            .retried(Rpc.Retry.ON_FAILURE);

    @Override
    public Rpc<LocateGroupTask, VoidResult> rpc() {
        return UNSENT;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        throw Check.unreachable("a client does not lead");
    }
}
