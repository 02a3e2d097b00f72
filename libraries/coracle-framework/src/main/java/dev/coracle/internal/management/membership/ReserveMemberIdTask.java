package dev.coracle.internal.management.membership;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.requests.retry.DeclaredTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.Rpc;
import dev.coracle.internal.requests.rpc.Rpc.Purpose;
import dev.coracle.internal.requests.rpc.Rpc.Role;
import dev.coracle.node.Reply;
import java.util.SortedMap;

/** Reserves an ID for a joining node, and returns that ID with the other data that the node needs to join. */
public record ReserveMemberIdTask(String clusterName, String address, long incarnation)
        implements DeclaredTask<ReserveMemberIdTask, JoinClusterResponse> {
    /** Retrying is harmless: at worst it reserves an extra ID that is never used. */
    public static final Rpc<ReserveMemberIdTask, JoinClusterResponse> RPC = Rpc.of(
                    3,
                    Role.MEMBER,
                    Purpose.OPERATION,
                    fieldsOf(ReserveMemberIdTask.class).exact("ticket request"),
                    fieldsOf(JoinClusterResponse.class))
            .retried(Rpc.Retry.ON_FAILURE);

    @Override
    public Rpc<ReserveMemberIdTask, JoinClusterResponse> rpc() {
        return RPC;
    }

    @Override
    public void perform(LeaderTaskContext local, long deadlineNanos, Reply<JoinClusterResponse> reply) {
        String ownName = local.identity().clusterName();
        if (!ownName.equals(clusterName)) {
            reply.failed(ReplyCallbackFactory.refused(
                    "the name \"" + clusterName + "\" is not that of this cluster, \"" + ownName + "\""));
            return;
        }
        String refusal = local.joinRefusalWhileAlone();
        if (refusal == null) {
            reserve(local, deadlineNanos, reply);
            return;
        }
        local.withMembership(deadlineNanos, reply, members -> {
            if (members.table().members().size() > 1) {
                reserve(local, deadlineNanos, reply);
            } else {
                reply.failed(ReplyCallbackFactory.refused(refusal));
            }
        });
    }

    private void reserve(LeaderTaskContext local, long deadlineNanos, Reply<JoinClusterResponse> reply) {
        local.rules()
                .ticketId(
                        local,
                        address,
                        incarnation,
                        deadlineNanos,
                        ReplyCallbackFactory.onDone(reply, id -> ticket(id, local, reply)));
    }

    private static void ticket(long id, LeaderTaskContext local, Reply<JoinClusterResponse> reply) {
        SortedMap<Long, String> peers = MemberIds.byId();
        local.replica().membership().table().members().forEach((member, known) -> peers.put(member, known.address()));
        GroupMemberIdentity leader = local.identity();
        reply.done(new JoinClusterResponse(leader.clusterId(), id, leader.id(), peers, leader.kind()));
    }
}
