package dev.coracle.internal.requests.command;

import dev.coracle.SessionId;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.LeaderTaskWithoutResult;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.node.Reply;

/** Closes a client's session. */
public record CloseSessionTask(SessionId session) implements LeaderTaskWithoutResult {
    @Override
    public CallKind kind() {
        return CallKind.CLOSE_SESSION;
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
    public void write(ByteWriter out) {
        out.int64(session.index()).int64(session.nonce());
    }

    public static CloseSessionTask read(ByteReader in) throws MalformedException {
        CloseSessionTask task = new CloseSessionTask(new SessionId(in.int64("session"), in.int64("nonce")));
        in.end("end of a session");
        return task;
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
