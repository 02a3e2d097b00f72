package dev.coracle.internal.requests.command;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.SessionId;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.node.Reply;
import java.util.Objects;

/**
 * Opens a client session.
 *
 * @param nonce a value that becomes part of the session ID
 */
public record OpenSessionTask(long nonce) implements DeclaredTask<OpenSessionTask, SessionId> {
    /** A retry may open a second session, but the unused session simply expires. */
    public static final Rpc<OpenSessionTask, SessionId> RPC = Rpc.of(
                    11,
                    Role.CLIENT,
                    Purpose.STATE_ACCESS,
                    fieldsOf(OpenSessionTask.class).exact("request for a session"),
                    fieldsOf(SessionId.class))
            .retried(Rpc.Retry.ON_TIMEOUT);

    @Override
    public Rpc<OpenSessionTask, SessionId> rpc() {
        return RPC;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<SessionId> reply) {
        if (local.refusesSessions(reply)) {
            return;
        }
        byte[] command = new EntryEnvelope.OpenSession(nonce).encode();
        local.node()
                .propose(
                        command,
                        deadlineNanos,
                        ReplyCallbackFactory.onDone(reply, id -> reply.done((SessionId) Objects.requireNonNull(id))));
    }
}
