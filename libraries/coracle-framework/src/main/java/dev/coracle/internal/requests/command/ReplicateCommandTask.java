package dev.coracle.internal.requests.command;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.application.ApplicationCodeInvoker;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.records.CodecSchema;
import dev.coracle.internal.foundation.records.LenientResultDecoder;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.retry.SessionCommandCallback;
import dev.coracle.internal.state.machine.ClientSessionTable;
import dev.coracle.node.Failure;
import dev.coracle.node.Reply;
import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.Check;
import org.jspecify.annotations.Nullable;

/** A task that replicates an application command and returns the state machine's result. */
public abstract class ReplicateCommandTask<R extends @Nullable Object> implements LeaderTask<R> {
    /** The encoded command, in its {@code EntryEnvelope}. */
    public final byte[] data;

    final CommandAppendPreconditions needed;
    final Codec<R> results;

    ReplicateCommandTask(byte[] data, CommandAppendPreconditions needed, Codec<R> results) {
        this.needed = needed;
        this.data = data;
        this.results = results;
    }

    @Override
    public final boolean isBundled() {
        return true;
    }

    @Override
    public final void write(ByteWriter out) {
        out.rest(data);
    }

    @Override
    public final void writeResult(R result, ByteWriter out) {
        out.rest(results.encode(result));
    }

    @Override
    public final R readResult(ByteReader in, @Nullable CodecSchema written) {
        return LenientResultDecoder.decode(results, in.rest(), written);
    }

    /**
     * Completes {@code reply} with the outcome of a command that was sent in a client session. The outcome is a new
     * result, a refusal, or the session's cached result of an earlier attempt.
     */
    @SuppressWarnings({"unchecked", "NullAway"}) // The cast is safe, because the state machine's results have type R.
    final void complete(@Nullable Object outcome, Reply<R> reply) {
        if (outcome instanceof ClientSessionTable.Outcome.Applied applied) {
            reply.done((R) applied.result());
        } else if (outcome instanceof ClientSessionTable.Outcome.Refused refused) {
            Reason reason =
                    PhraseMatcher.ofStoredRefusal(refused.kind() == Failure.Kind.COMMAND_REFUSED, refused.text());
            Failure failure = ReplyCallbackFactory.failure(refused.kind(), reason, refused.text());
            // If the session table refuses a command, that normally proves that no earlier attempt of the command was
            // applied either. SESSION_EXPIRED proves nothing, because the record of earlier attempts expired with the
            // session.
            if (failure.certainty() == Failure.Certainty.NOT_DONE && failure.kind() != Failure.Kind.SESSION_EXPIRED) {
                SessionCommandCallback.refuse(reply, failure);
            } else {
                reply.failed(failure);
            }
        } else if (outcome instanceof ClientSessionTable.Outcome.Cached remembered) {
            decode(remembered.result(), reply instanceof RetryingRequest<R> attempt ? attempt.watched() : reply);
        } else {
            throw Check.unreachable("unexpected outcome of a command");
        }
    }

    private void decode(byte[] remembered, Reply<R> reply) {
        try {
            reply.done(ApplicationCodeInvoker.call(bytes -> LenientResultDecoder.decode(results, bytes), remembered));
        } catch (ApplicationCodeInvoker.FailedException e) {
            reply.failed(ReplyCallbackFactory.failure(
                    Failure.Kind.RESULT_GONE,
                    "the command was applied once, but its result cannot be decoded: " + e.getMessage()));
        }
    }
}
