package dev.coracle.internal.membership;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.base.HostAndPort;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Refusal;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.request.VoidTask;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Identity;
import dev.coracle.internal.state.Envelope;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.node.Reply;

/** Records a member's address in the log, and its incarnation if that is not known yet. */
public record AnnounceTask(long id, String address, long incarnation) implements VoidTask {
    public AnnounceTask {
        HostAndPort.require("address", address, 1);
    }

    @Override
    public CallKind kind() {
        return CallKind.ANNOUNCE;
    }

    @Override
    public boolean isIdempotent() {
        return true;
    }

    @Override
    public void write(ByteWriter out) {
        out.int64(id).text(address).int64(incarnation);
    }

    public static AnnounceTask read(ByteReader in) throws MalformedException {
        AnnounceTask read = new AnnounceTask(in.int64("id"), in.text("address"), in.int64("incarnation"));
        in.end("announcement");
        return read;
    }

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<Done> reply) {
        if (local.refusesIncarnations(reply)) {
            return;
        }
        local.withMembership(deadlineNanos, reply, members -> {
            MemberTable.Details known = members.table().member(id);
            if (known == null) {
                reply.failed(Replies.refused(Refusal.NO_MEMBER.words(Ids.nameOf(id))));
            } else if (local.contacts().isReachableElsewhere(id, address)) {
                // Refuse: either a copy of the member's directory is running, or the member's old connection is still
                // open, in which case it will retry.
                reply.failed(Replies.refused(
                        Ids.nameOf(id) + " still answers at " + local.contacts().addressOf(id)));
            } else {
                updateMember(known, local, deadlineNanos, reply);
            }
        });
    }

    void updateMember(MemberTable.Details known, TaskContext local, long deadlineNanos, Reply<Done> reply) {
        String refusal = Identity.refusal(id, known.incarnation(), incarnation);
        if (refusal != null) {
            reply.failed(Replies.refused(refusal));
        } else if (known.equals(new MemberTable.Details(address, incarnation))) {
            reply.done(Done.DONE);
        } else {
            byte[] command = new Envelope.RecordMember(id, address, incarnation).encode();
            local.node().propose(command, deadlineNanos, Replies.withoutResult(reply));
        }
    }
}
