package dev.coracle.internal.command;

import dev.coracle.Codec;
import dev.coracle.internal.application.ApplicationCode;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.SessionReply;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.state.Sessions;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.raft.Check;
import org.jspecify.annotations.Nullable;

/** Replicates a command of a client's session. */
public final class SessionProposeTask<R extends @Nullable Object> extends CommandTask<R> {
    /** @param data the command in its envelope */
    public SessionProposeTask(byte[] data, Codec<R> results) {
        super(data, results);
    }

    @Override
    public int kind() {
        return CallKind.PROPOSE_IN_SESSION;
    }

    @Override
    public boolean isIdempotent() {
        return true; // The session deduplicates retries.
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<R> reply) {
        if (local.refusesSessions(reply)) {
            return;
        }
        local.propose(data, deadlineNanos, Replies.onDone(reply, outcome -> complete(outcome, reply)));
    }

    @SuppressWarnings({"unchecked", "NullAway"}) // The state machine returns an R for every command.
    private void complete(@Nullable Object outcome, Reply<R> reply) {
        if (outcome instanceof Sessions.Outcome.Applied applied) {
            reply.done((R) applied.result());
        } else if (outcome instanceof Sessions.Outcome.Refused refused) {
            Failure failure = Replies.failure(refused.kind(), refused.text());
            // An expired session has no record of the sequence number.
            if (failure.certainty() == Failure.Certainty.NOT_DONE && failure.kind() != Failure.Kind.SESSION_EXPIRED) {
                SessionReply.refuse(reply, failure);
            } else {
                reply.failed(failure);
            }
        } else if (outcome instanceof Sessions.Outcome.Cached remembered) {
            decode(remembered.result(), reply instanceof Attempt<R> attempt ? attempt.watched() : reply);
        } else {
            throw Check.unreachable("unexpected outcome of a session command");
        }
    }

    private void decode(byte[] remembered, Reply<R> reply) {
        try {
            reply.done(ApplicationCode.call(results::decode, remembered));
        } catch (ApplicationCode.FailedException e) {
            reply.failed(Replies.failure(
                    Failure.Kind.RESULT_GONE,
                    "the command was applied once, but its result cannot be decoded: " + e.getMessage()));
        }
    }
}
