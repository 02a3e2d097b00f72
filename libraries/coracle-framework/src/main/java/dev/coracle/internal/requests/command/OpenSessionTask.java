package dev.coracle.internal.requests.command;

import dev.coracle.SessionId;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.node.Reply;
import java.util.Objects;

/**
 * Opens a client session.
 *
 * @param nonce a value that becomes part of the session ID
 */
public record OpenSessionTask(long nonce) implements LeaderTask<SessionId> {
    @Override
    public CallKind kind() {
        return CallKind.OPEN_SESSION;
    }

    @Override
    public boolean isIdempotent() {
        return true; // A retry may open a second session, but the unused session simply expires.
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        out.int64(nonce);
    }

    public static OpenSessionTask read(ByteReader in) throws MalformedException {
        OpenSessionTask task = new OpenSessionTask(in.int64("nonce"));
        in.end("request for a session");
        return task;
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

    @Override
    public void writeResult(SessionId result, ByteWriter out) {
        out.int64(result.index()).int64(result.nonce());
    }

    @Override
    public SessionId readResult(ByteReader in) throws MalformedException {
        return new SessionId(in.int64("index"), in.int64("nonce"));
    }
}
