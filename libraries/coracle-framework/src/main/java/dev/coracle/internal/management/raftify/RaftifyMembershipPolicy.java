package dev.coracle.internal.management.raftify;

import dev.coracle.codec.internal.SocketAddresses;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.retry.LeaderTaskContext;
import dev.coracle.internal.requests.retry.MembershipChangePolicy;
import dev.coracle.internal.requests.rpc.MemberRpcs;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Reply;
import dev.coracle.transport.tcp.CallException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The membership policy of a leader whose followers may run raftify: member IDs are reserved only in memory, and may be
 * reused.
 */
public final class RaftifyMembershipPolicy implements MembershipChangePolicy {
    /** The lowest ID that this leader has not reserved yet. Guarded by {@code this}. */
    private long nextId;

    @Override
    public void reserveId(
            LeaderTaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        reply.done(reserve(local.replica().membership().table()));
    }

    /**
     * Chooses the member ID for a joining node. As in raftify, a node at an existing member's address gets that
     * member's ID.
     */
    @Override
    public void ticketId(
            LeaderTaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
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

    /**
     * Refuses an ID only if it belongs to a member at a different address. The ID of a removed node is accepted,
     * because raftify reuses IDs.
     */
    @Override
    public @Nullable String additionRefusal(long id, String address, Membership members) {
        String normalized = SocketAddresses.format(SocketAddresses.parse(address));
        MemberTable.Details known = members.table().member(id);
        // Refuse the ID if a member at another address already has it. That can happen because raftify leaders may give
        // the same ID to two nodes.
        return known == null || known.address().isEmpty() || known.address().equals(normalized)
                ? null
                : MemberIds.nameOf(id) + " is registered at " + known.address() + ", and not at " + normalized
                        + ": remove it first, or start the new node with an empty directory to get another id";
    }

    /**
     * Returns false, so that the leader does not delay adding a voter while other voters are unresponsive. A raftify
     * node would give up joining at the first refusal, and existing raftify voters never respond to Coracle's calls
     * anyway.
     */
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

    /**
     * Returns a future that completes with true if the joining node runs raftify, and therefore stores no entries until
     * its join has completed. A node is assumed to run raftify if it does not implement Coracle's RPCs.
     */
    @Override
    public CompletableFuture<Boolean> storesOnlyAfterJoining(LeaderTaskContext local, long joiner) {
        String address = String.valueOf(local.contacts().addressOf(joiner));
        return local.call(MemberRpcs.IDENTIFY, address, VoidResult.DONE, GroupAddressBook.TIMEOUT)
                .handle((response, error) -> RpcClientUtils.is(CallException.Kind.UNKNOWN_METHOD, error));
    }
}
