package dev.coracle.internal.requests.command;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.SessionId;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.node.Reply;

/** Closes a client's session. */
public record CloseSessionTask(SessionId session) implements DeclaredTask<CloseSessionTask, VoidResult> {
    public static final Rpc<CloseSessionTask, VoidResult> RPC = Rpc.of(
                    13,
                    Role.CLIENT,
                    Purpose.CLEANUP,
                    fieldsOf(CloseSessionTask.class).exact("end of a session"),
                    NOTHING)
            .retried(Rpc.Retry.ON_TIMEOUT);

    @Override
    public Rpc<CloseSessionTask, VoidResult> rpc() {
        return RPC;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        if (local.refusesSessions(reply)) {
            return;
        }
        byte[] command = new EntryEnvelope.CloseSession(session).encode();
        local.node().propose(command, deadlineNanos, ReplyCallbackFactory.withoutResult(reply));
    }
}
