package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.GroupMemberIdentity;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.rpc.CallKind;
import dev.coracle.node.Reply;
import java.util.SortedMap;

/** Reserves an ID for a joining node, and returns that ID with the other data that the node needs to join. */
public record ReserveMemberIdTask(String clusterName, String address, long incarnation)
        implements LeaderTask<JoinClusterResponse> {
    @Override
    public CallKind kind() {
        return CallKind.JOIN_TICKET;
    }

    @Override
    public boolean isIdempotent() {
        return true; // Retrying is harmless: at worst it reserves an extra ID that is never used.
    }

    @Override
    public void write(ByteWriter out) {
        out.text(clusterName).text(address).int64(incarnation);
    }

    public static ReserveMemberIdTask read(ByteReader in) throws MalformedException {
        ReserveMemberIdTask read =
                new ReserveMemberIdTask(in.text("clusterName"), in.text("address"), in.int64("incarnation"));
        in.end("ticket request");
        return read;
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

    @Override
    public void writeResult(JoinClusterResponse result, ByteWriter out) {
        result.write(out);
    }

    @Override
    public JoinClusterResponse readResult(ByteReader in) throws MalformedException {
        return JoinClusterResponse.read(in);
    }
}
