package dev.coracle.internal.membership;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.request.VoidTask;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;

/** Transfers leadership to a voter. */
public record TransferTask(long target) implements VoidTask {
    @Override
    public CallKind kind() {
        return CallKind.TRANSFER;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        out.int64(target);
    }

    public static TransferTask read(ByteReader in) throws MalformedException {
        TransferTask read = new TransferTask(in.int64("target"));
        in.end("transfer");
        return read;
    }

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<Done> reply) {
        local.withMembership(deadlineNanos, reply, members -> {
            if (members.configuration().voters().contains(target)) {
                local.transferTo(target, deadlineNanos, Replies.withoutResult(reply));
            } else {
                reply.failed(Replies.refused("id: " + Long.toUnsignedString(target) + " is no voter"));
            }
        });
    }
}
