package dev.coracle.internal.requests.command;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/** Replicates a command of a client's session. */
public final class ProposeInSessionTask<R extends @Nullable Object> extends ReplicateCommandTask<R> {
    /**
     * Creates the task for an encoded command.
     *
     * @param data the encoded command, including its session envelope
     */
    public ProposeInSessionTask(byte[] data, CommandAppendPreconditions needed, Codec<R> results) {
        super(data, needed, results);
    }

    @Override
    public CallKind kind() {
        return CallKind.PROPOSE_IN_SESSION;
    }

    @Override
    public boolean isIdempotent() {
        return true; // A retry is safe, because the session detects duplicate commands.
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<R> reply) {
        if (local.refusesSessions(reply)) {
            return;
        }
        local.propose(
                data, needed, deadlineNanos, ReplyCallbackFactory.onDone(reply, outcome -> complete(outcome, reply)));
    }
}
