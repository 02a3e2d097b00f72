package dev.coracle;

import dev.coracle.ByteReader.MalformedException;
import dev.coracle.node.Reply;

/** Closes a client's session. */
record CloseSessionTask(SessionId session) implements VoidTask {
    @Override
    public int kind() {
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

    static CloseSessionTask read(ByteReader in) throws MalformedException {
        CloseSessionTask read = new CloseSessionTask(new SessionId(in.int64("session"), in.int64("nonce")));
        in.end("end of a session");
        return read;
    }

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<Done> reply) {
        if (local.refusesSessions(reply)) {
            return;
        }
        byte[] command = new Envelope.CloseSession(session).encode();
        local.node().propose(command, deadlineNanos, Replies.onDone(reply, nothing -> reply.done(Done.DONE)));
    }
}
