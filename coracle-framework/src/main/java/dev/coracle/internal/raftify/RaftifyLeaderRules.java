package dev.coracle.internal.raftify;

import dev.coracle.codec.SocketAddresses;
import dev.coracle.internal.base.Ids;
import dev.coracle.internal.local.GroupContacts;
import dev.coracle.internal.request.LeaderRules;
import dev.coracle.internal.request.TaskContext;
import dev.coracle.internal.rpc.CallKind;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import dev.coracle.transport.grpc.CallException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The rules of a leader whose followers may run raftify: ids are reserved in memory only, and may be reused. */
public final class RaftifyLeaderRules implements LeaderRules {
    /** Guarded by this. */
    private long nextId;

    @Override
    public void reserveId(TaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        reply.done(reserve(local.replica().membership().table()));
    }

    /** Gives an existing member its current id, as raftify does. */
    @Override
    public void ticketId(TaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        local.withMembership(deadlineNanos, reply, members -> {
            for (Map.Entry<Long, MemberTable.Details> member :
                    members.table().members().entrySet()) {
                if (member.getValue().address().equals(address)) {
                    reply.done(member.getKey());
                    return;
                }
            }
            reply.done(reserve(members.table()));
        });
    }

    private synchronized long reserve(MemberTable table) {
        long id = Long.compareUnsigned(table.nextId(), nextId) > 0 ? table.nextId() : nextId;
        nextId = id + 1;
        return id;
    }

    /** Accepts the id of a removed node, because raftify reuses ids. */
    @Override
    public @Nullable String additionRefusal(long id, String address, Membership members) {
        String normalized = SocketAddresses.format(SocketAddresses.parse(address));
        MemberTable.Details known = members.table().member(id);
        // Two nodes may have been given the same id, by one raftify leader or by two.
        return known == null || known.address().isEmpty() || known.address().equals(normalized)
                ? null
                : Ids.nameOf(id) + " is a member at " + known.address() + ", and not at " + normalized
                        + ": remove it first, or start the new node with an empty directory to get another id";
    }

    /** raftify nodes give up joining at the first refusal, and do not answer Coracle's calls. */
    @Override
    public boolean waitsForSilentVoters() {
        return false;
    }

    @Override
    public String whyNoSessions() {
        return "a cluster of raft-rs's dialect has no sessions: its entries contain only commands";
    }

    @Override
    public String whyNoIncarnations() {
        return "in a cluster of raft-rs's dialect nodes have no incarnations, "
                + "and keep the addresses that they were added with";
    }

    /** True for a node that runs raftify, which does not know Coracle's calls. */
    @Override
    public CompletableFuture<Boolean> storesOnlyAfterJoining(TaskContext local, long joiner) {
        String address = String.valueOf(local.contacts().addressOf(joiner));
        return local.call(address, CallKind.IDENTIFY, new byte[0], GroupContacts.TIMEOUT)
                .handle((response, error) -> Calls.is(CallException.Kind.UNKNOWN_METHOD, error));
    }
}
