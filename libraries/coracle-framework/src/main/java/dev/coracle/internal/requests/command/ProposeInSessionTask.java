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

/** Replicates a command of a client's session. */
public final class ProposeInSessionTask<R extends @Nullable Object> extends ReplicateCommandTask<R> {
    /** A retry is safe, because the session detects duplicate commands. */
    public static final Rpc<byte[], byte[]> RPC =
            Rpc.of(12, Role.CLIENT, Purpose.COMMAND, REST, REST).retried(Rpc.Retry.ON_TIMEOUT);

    /**
     * Creates the task for an encoded command.
     *
     * @param data the encoded command, including its session envelope
     */
    public ProposeInSessionTask(byte[] data, CommandAppendPreconditions needed, Codec<R> results) {
        super(data, needed, results);
    }

    @Override
    public Rpc<?, ?> rpc() {
        return RPC;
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
