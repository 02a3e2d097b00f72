package dev.coracle.internal.requests.route;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.raft.RawNode;
import org.jspecify.annotations.Nullable;

/** Directs a member's own queries to the leader that the member's Raft node currently follows. Thread-safe. */
public final class LocalNodeLeaderLocator implements LeaderLocator {
    private final DeferredRaftNodeReference node;
    private final GroupAddressBook contacts;
    private final MonitoredPeerRegistry peers;
    private final RequestTargetMember own;

    /**
     * Creates a locator for one member.
     *
     * @param own the RPC client that calls the local member directly, without using the network
     */
    public LocalNodeLeaderLocator(
            DeferredRaftNodeReference node, GroupAddressBook contacts, MonitoredPeerRegistry peers, Caller own) {
        this.node = node;
        this.contacts = contacts;
        this.peers = peers;
        this.own = new RequestTargetMember(peers.sender, peers.local(), own, 0);
    }

    @Override
    public @Nullable RequestDestination locate(RetryingRequest<?> attempt, long nowNanos) {
        long leader = node.leader();
        if (leader == node.id()) {
            return new ToLeader(node, own, leader);
        }
        String address = leader == RawNode.NONE ? null : contacts.addressOf(leader);
        MonitoredPeer peer = address == null ? null : peers.of(leader, 0, address);
        if (peer != null && peer.isUp(nowNanos)) {
            return new ToLeader(node, peer.root(), leader);
        }
        attempt.failed(new Failure(
                Failure.Kind.NO_LEADER, leader, MemberIds.nameOf(node.id()) + " knows no leader that it can reach"));
        return null;
    }

    @Override
    public boolean knowsLeader(long expected) {
        return node.leader() == expected;
    }

    @Override
    public @Nullable RaftNode localNode(long clusterId) {
        return node.get();
    }

    private record ToLeader(DeferredRaftNodeReference node, RequestTargetMember target, long leader)
            implements RequestDestination {
        @Override
        public boolean relays() {
            return false;
        }

        @Override
        public boolean isCurrent() {
            return node.leader() == leader && !target.peer.isDown();
        }

        @Override
        public boolean isReplaced() {
            long known = node.leader();
            return known != RawNode.NONE && known != leader;
        }

        @Override
        public boolean leads(MemberList reply) {
            return reply.leader() == leader;
        }
    }
}
