package dev.coracle.internal.membership;

import dev.coracle.internal.base.GroupIdentity;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.request.LeaderTask;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.node.Reply;
import java.util.SortedMap;

/** Reserves an ID for a joining node, and returns the node's join ticket. */
public record ReserveIdTask(String clusterName, String address, long incarnation) implements LeaderTask<Ticket> {
    @Override
    public CallKind kind() {
        return CallKind.JOIN_TICKET;
    }

    @Override
    public boolean isIdempotent() {
        return true; // A retry at worst reserves an ID that is never used.
    }

    @Override
    public void write(ByteWriter out) {
        out.text(clusterName).text(address).int64(incarnation);
    }

    public static ReserveIdTask read(ByteReader in) throws MalformedException {
        ReserveIdTask read = new ReserveIdTask(in.text("clusterName"), in.text("address"), in.int64("incarnation"));
        in.end("ticket request");
        return read;
    }

    @Override
    public void perform(TaskContext local, long deadlineNanos, Reply<Ticket> reply) {
        String ownName = local.identity().clusterName();
        if (!ownName.equals(clusterName)) {
            reply.failed(Replies.refused(
                    "the name \"" + clusterName + "\" is not that of this cluster, \"" + ownName + "\""));
            return;
        }
        local.rules()
                .ticketId(
                        local,
                        address,
                        incarnation,
                        deadlineNanos,
                        Replies.onDone(reply, id -> ticket(id, local, reply)));
    }

    private static void ticket(long id, TaskContext local, Reply<Ticket> reply) {
        SortedMap<Long, String> peers = Ids.byId();
        local.replica().membership().table().members().forEach((member, known) -> peers.put(member, known.address()));
        GroupIdentity leader = local.identity();
        reply.done(new Ticket(leader.clusterId(), id, leader.id(), peers, leader.kind()));
    }

    @Override
    public void writeResult(Ticket result, ByteWriter out) {
        result.write(out);
    }

    @Override
    public Ticket readResult(ByteReader in) throws MalformedException {
        return Ticket.read(in);
    }
}
