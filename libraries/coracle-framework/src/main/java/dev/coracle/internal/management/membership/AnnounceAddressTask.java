package dev.coracle.internal.management.membership;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.AddressValidator;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.RemoteMemberIdentity;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.internal.state.machine.EntryEnvelope;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.node.Reply;

/**
 * Records a member's address in the Raft log. Also records the member's data directory ID (incarnation) if the log does
 * not have it yet.
 */
public record AnnounceAddressTask(long id, String address, long incarnation)
        implements DeclaredTask<AnnounceAddressTask, VoidResult> {
    public static final Rpc<AnnounceAddressTask, VoidResult> RPC = Rpc.of(
                    6,
                    Role.MEMBER,
                    Purpose.MEMBER_CHANGE,
                    fieldsOf(AnnounceAddressTask.class).exact("announcement"),
                    NOTHING)
            .retried(Rpc.Retry.ON_FAILURE);

    public AnnounceAddressTask {
        AddressValidator.require("address", address, 1);
    }

    @Override
    public Rpc<AnnounceAddressTask, VoidResult> rpc() {
        return RPC;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        if (local.refusesIncarnations(reply)) {
            return;
        }
        local.withMembership(deadlineNanos, reply, members -> {
            MemberTable.Details known = members.table().member(id);
            if (known == null) {
                reply.failed(ReplyCallbackFactory.noMember(id));
            } else if (local.contacts().isReachableElsewhere(id, address)) {
                // Refuse the new address while the member still appears reachable at its old one. Either a copy of the
                // member is running there, or the old connection has not closed yet, in which case a retry will
                // succeed.
                reply.failed(ReplyCallbackFactory.refused(MemberIds.nameOf(id) + " still answers at "
                        + local.contacts().addressOf(id)));
            } else {
                updateMember(known, local, deadlineNanos, reply);
            }
        });
    }

    void updateMember(MemberTable.Details known, LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        String refusal = RemoteMemberIdentity.refusal(id, known.incarnation(), incarnation);
        if (refusal != null) {
            reply.failed(ReplyCallbackFactory.refused(refusal));
        } else if (known.equals(new MemberTable.Details(address, incarnation))) {
            reply.done(VoidResult.DONE);
        } else {
            byte[] command = new EntryEnvelope.RecordMember(id, address, incarnation).encode();
            local.node().propose(command, deadlineNanos, ReplyCallbackFactory.withoutResult(reply));
        }
    }
}
