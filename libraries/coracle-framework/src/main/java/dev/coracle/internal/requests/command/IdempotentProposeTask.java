package dev.coracle.internal.requests.command;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/** Replicates a command that has an idempotency key. */
public final class IdempotentProposeTask<R extends @Nullable Object> extends ReplicateCommandTask<R> {
    /**
     * Creates a task that proposes an encoded command.
     *
     * @param data the command and its idempotency key, encoded as an {@code EffectLogEntry.Keyed}. The leader fills in
     *     the key's expiry time
     */
    public IdempotentProposeTask(byte[] data, CommandAppendPreconditions needed, Codec<R> results) {
        super(data, needed, results);
    }

    @Override
    public CallKind kind() {
        return CallKind.PROPOSE_WITH_KEY;
    }

    @Override
    public boolean isIdempotent() {
        return true; // This request is safe to retry, because its idempotency key lets the cluster detect duplicates.
    }

    @Override
    public boolean hasTryTimeout() {
        return true;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<R> reply) {
        local.propose(
                data, needed, deadlineNanos, ReplyCallbackFactory.onDone(reply, outcome -> complete(outcome, reply)));
    }
}
