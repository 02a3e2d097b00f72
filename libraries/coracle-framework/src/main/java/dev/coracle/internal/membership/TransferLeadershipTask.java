package dev.coracle.internal.membership;

import dev.coracle.internal.base.ReplyCallbackFactory;
import dev.coracle.internal.base.VoidResult;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.LeaderTaskContext;
import dev.coracle.internal.request.LeaderTaskWithoutResult;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;

/** Transfers leadership to a voter. */
public record TransferLeadershipTask(long target) implements LeaderTaskWithoutResult {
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

    public static TransferLeadershipTask read(ByteReader in) throws MalformedException {
        TransferLeadershipTask read = new TransferLeadershipTask(in.int64("target"));
        in.end("transfer");
        return read;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        local.withMembership(deadlineNanos, reply, members -> {
            if (members.configuration().voters().contains(target)) {
                local.transferOnRequest(target, deadlineNanos, ReplyCallbackFactory.withoutResult(reply));
            } else {
                reply.failed(ReplyCallbackFactory.refused("id: " + Long.toUnsignedString(target) + " is not a voter"));
            }
        });
    }
}
