package dev.coracle.internal.requests.command;

import static dev.coracle.internal.foundation.bytes.WireFormat.REST;

import dev.coracle.Codec;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.settings.CommandAppendPreconditions;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/** Replicates a command that has an idempotency key. */
public final class IdempotentProposeTask<R extends @Nullable Object> extends ReplicateCommandTask<R> {
    /** A retry is safe, because the idempotency key lets the cluster detect duplicates. */
    public static final Rpc<byte[], byte[]> RPC =
            Rpc.of(80, Role.CLIENT, Purpose.COMMAND, REST, REST).retried(Rpc.Retry.ON_TIMEOUT);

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
    public Rpc<?, ?> rpc() {
        return RPC;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<R> reply) {
        local.propose(
                data, needed, deadlineNanos, ReplyCallbackFactory.onDone(reply, outcome -> complete(outcome, reply)));
    }
}
