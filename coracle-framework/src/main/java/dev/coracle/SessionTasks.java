package dev.coracle;

import dev.coracle.ByteReader.MalformedException;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;
import dev.coracle.raft.RawNode;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What only the leader can do for the sessions of clients. */
final class SessionTasks {
    private SessionTasks() {}

    /** Replicates a command of a client's session. */
    static final class ProposeInSession<R extends @Nullable Object> extends Tasks.OfCommand<R> {
        /** @param data the command in its envelope */
        ProposeInSession(byte[] data, Codec<R> results) {
            super(data, results);
        }

        @Override
        public int kind() {
            return CallKind.PROPOSE_IN_SESSION;
        }

        @Override
        public boolean isRepeatable() {
            return true; // This is what sessions are for.
        }

        @Override
        public boolean isTriedInParts() {
            return true;
        }

        /** Reads a command that came over the network, and makes sure that every member will be able to. */
        static <C, R extends @Nullable Object> ProposeInSession<R> read(ByteReader in, Settings<C, R, ?> settings)
                throws MalformedException {
            byte[] data = in.rest();
            if (!(Envelope.decode(data) instanceof Envelope.InSession command)) {
                throw new MalformedException("command", "it must be one of a session");
            }
            ApplicationCode.check(command.payload(), settings.commands, settings.commandCheck);
            return new ProposeInSession<>(data, settings.results);
        }

        @Override
        public void perform(LocalNode local, long deadlineNanos, Reply<R> reply) {
            if (local.refusesSessions(reply)) {
                return;
            }
            local.propose(data, deadlineNanos, LeaderTask.onDone(reply, outcome -> told(outcome, reply)));
        }

        @SuppressWarnings({"unchecked", "NullAway"}) // What the state machine returned for a command of its own.
        private void told(@Nullable Object outcome, Reply<R> reply) {
            if (outcome instanceof Sessions.Outcome.Applied applied) {
                reply.done((R) applied.result());
            } else if (outcome instanceof Sessions.Outcome.Refused refused) {
                Failure failure = new Failure(refused.kind(), RawNode.NONE, refused.text());
                // An expired session has no record of the number.
                if (failure.certainty() == Failure.Certainty.NOT_DONE
                        && failure.kind() != Failure.Kind.SESSION_EXPIRED) {
                    SessionReply.refuse(reply, failure);
                } else {
                    reply.failed(failure);
                }
            } else if (outcome instanceof Sessions.Outcome.Remembered remembered) {
                decode(remembered.result(), reply instanceof Attempt<R> own ? own.watched() : reply);
            } else {
                throw Check.unreachable("an outcome of a command in a session that nobody knows");
            }
        }

        private void decode(byte[] remembered, Reply<R> reply) {
            try {
                reply.done(ApplicationCode.call(results::decode, remembered));
            } catch (ApplicationCode.FailedException e) {
                reply.failed(new Failure(
                        Failure.Kind.RESULT_GONE,
                        RawNode.NONE,
                        "the command was applied, once, and its result cannot be decoded: " + e.getMessage()));
            }
        }
    }

    /**
     * Opens a client's session.
     *
     * @param nonce goes into its name
     */
    record OpenSession(long nonce) implements LeaderTask<SessionId> {
        @Override
        public int kind() {
            return CallKind.OPEN_SESSION;
        }

        @Override
        public boolean isRepeatable() {
            return true; // One that nobody uses expires before those that are used.
        }

        @Override
        public boolean isTriedInParts() {
            return true;
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(nonce);
        }

        static OpenSession read(ByteReader in) throws MalformedException {
            OpenSession read = new OpenSession(in.int64("nonce"));
            in.end("request for a session");
            return read;
        }

        @Override
        public void perform(LocalNode local, long deadlineNanos, Reply<SessionId> reply) {
            if (local.refusesSessions(reply)) {
                return;
            }
            if (local.replica().hasOlderMembers()) {
                reply.failed(LeaderTask.refused(LocalNode.NO_SESSIONS_YET));
                return;
            }
            byte[] command = new Envelope.OpenSession(nonce).encode();
            local.node()
                    .propose(
                            command,
                            deadlineNanos,
                            LeaderTask.onDone(reply, id -> reply.done((SessionId) Objects.requireNonNull(id))));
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

    /** Closes a client's session. */
    record CloseSession(SessionId session) implements Tasks.Silent {
        @Override
        public int kind() {
            return CallKind.CLOSE_SESSION;
        }

        @Override
        public boolean isRepeatable() {
            return true;
        }

        @Override
        public boolean isTriedInParts() {
            return true;
        }

        @Override
        public void write(ByteWriter out) {
            out.int64(session.index()).int64(session.nonce());
        }

        static CloseSession read(ByteReader in) throws MalformedException {
            CloseSession read = new CloseSession(new SessionId(in.int64("session"), in.int64("nonce")));
            in.end("end of a session");
            return read;
        }

        @Override
        public void perform(LocalNode local, long deadlineNanos, Reply<Done> reply) {
            if (local.refusesSessions(reply)) {
                return;
            }
            byte[] command = new Envelope.CloseSession(session).encode();
            local.node().propose(command, deadlineNanos, LeaderTask.onDone(reply, nothing -> reply.done(Done.DONE)));
        }
    }
}
