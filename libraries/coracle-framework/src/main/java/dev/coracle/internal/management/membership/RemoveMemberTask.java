package dev.coracle.internal.management.membership;

import static dev.coracle.internal.foundation.bytes.WireFormat.NOTHING;
import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfState;
import java.util.List;

/**
 * Removes a member. If that member is the leader, it first transfers leadership, and the new leader then removes it.
 */
public record RemoveMemberTask(long id) implements DeclaredTask<RemoveMemberTask, VoidResult> {
    public static final Rpc<RemoveMemberTask, VoidResult> RPC = Rpc.of(
                    7,
                    Role.ADMINISTRATOR,
                    Purpose.MEMBER_CHANGE,
                    fieldsOf(RemoveMemberTask.class).exact("removal"),
                    NOTHING)
            .retried(Rpc.Retry.ON_FAILURE);

    @Override
    public Rpc<RemoveMemberTask, VoidResult> rpc() {
        return RPC;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<VoidResult> reply) {
        local.withMembership(deadlineNanos, reply, members -> {
            ConfState configuration = members.configuration();
            boolean lastVoter = configuration.voters().stream().allMatch(voter -> voter == id);
            if (!configuration.contains(id)) {
                // The member has already been removed from this group. If the member is a host, it may still have
                // replicas of other groups, so wait until they are gone. This happens when a host is replaced, because
                // the host leaves the root group before its replicas are moved.
                local.rules().awaitRelease(local, List.of(id), deadlineNanos, reply);
            } else if (lastVoter) {
                reply.failed(ReplyCallbackFactory.refused(
                        MemberIds.nameOf(id) + " is the last voter and cannot be removed; close it instead"));
            } else {
                new RoleChangeTask(List.of(new ConfChangeSingle(ConfChangeType.REMOVE_NODE, id)), null)
                        .perform(members, local, deadlineNanos, reply);
            }
        });
    }
}
