package dev.coracle.internal.command;

import dev.coracle.Codec;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.settings.Settings;
import dev.coracle.internal.state.LogFormat;
import dev.coracle.node.Reply;
import org.jspecify.annotations.Nullable;

/** Replicates a command. */
public final class ProposeTask<R extends @Nullable Object> extends CommandTask<R> {
    /** @param data the command in its envelope */
    public ProposeTask(byte[] data, Codec<R> results) {
        super(data, results);
    }

    @Override
    public int kind() {
        return CallKind.PROPOSE;
    }

    @Override
    public boolean isIdempotent() {
        return false;
    }

    /** Reads a command that came over the network, and makes sure that every member will be able to. */
    public static <C, R extends @Nullable Object> ProposeTask<R> read(
            ByteReader in, LogFormat format, Settings<C, R, ?> settings) throws MalformedException {
        return new ProposeTask<>(checked(in.rest(), format, settings), settings.results);
    }

    @Override
    @SuppressWarnings("unchecked") // What the state machine returned for a command of its own.
    public void perform(TaskContext local, long deadlineNanos, Reply<R> reply) {
        if (refusesEmpty(reply)) {
            return;
        }
        local.propose(data, deadlineNanos, (Reply<@Nullable Object>) (Reply<?>) reply);
    }

    /** In a cluster without envelopes: an entry without data is one that no state machine sees. */
    public boolean refusesEmpty(Reply<?> reply) {
        if (data.length == 0) {
            reply.failed(Replies.refused("command: 0 bytes, must have at least 1 in a cluster of raft-rs's dialect"));
        }
        return data.length == 0;
    }
}
