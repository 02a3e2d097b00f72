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

/** Replicates a command. */
public final class ProposeTask<R extends @Nullable Object> extends ReplicateCommandTask<R> {
    public static final Rpc<byte[], byte[]> RPC = Rpc.of(5, Role.CLIENT, Purpose.COMMAND, REST, REST);

    /** Creates the task for a command that requires no particular cluster version. */
    public ProposeTask(byte[] data, Codec<R> results) {
        this(data, CommandAppendPreconditions.USUAL, results);
    }

    /**
     * Creates the task for a command with the given requirements.
     *
     * @param data the encoded command, including its envelope
     */
    public ProposeTask(byte[] data, CommandAppendPreconditions needed, Codec<R> results) {
        super(data, needed, results);
    }

    @Override
    public Rpc<?, ?> rpc() {
        return RPC;
    }

    @Override
    @SuppressWarnings("unchecked") // The cast is safe, because the state machine returns an R for every command.
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<R> reply) {
        if (refusesEmpty(data, reply)) {
            return;
        }
        local.propose(data, needed, deadlineNanos, (Reply<@Nullable Object>) (Reply<?>) reply);
    }

    /**
     * Checks whether a command's data is empty, and if so fails {@code reply} and returns true. Empty commands are
     * refused because Raft does not pass empty entries to the state machine. This can happen only with the raft-rs log
     * format, which adds no header to commands.
     */
    public static boolean refusesEmpty(byte[] data, Reply<?> reply) {
        if (data.length == 0) {
            reply.failed(ReplyCallbackFactory.refused(
                    "command: 0 bytes, must have at least 1 in a cluster of raft-rs's dialect"));
        }
        return data.length == 0;
    }
}
