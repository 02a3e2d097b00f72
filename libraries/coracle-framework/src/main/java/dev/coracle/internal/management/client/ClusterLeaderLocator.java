package dev.coracle.internal.management.client;

import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.world.World;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.route.LeaderLocator;
import dev.coracle.internal.requests.route.MonitoredPeer;
import dev.coracle.internal.requests.route.MonitoredPeerRegistry;
import dev.coracle.internal.requests.route.RequestDestination;
import dev.coracle.internal.requests.route.RequestTargetMember;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.rpc.StaggeredFailoverCaller;
import dev.coracle.node.Clock;
import dev.coracle.node.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Locates the leader of a client's cluster, or a member that relays to the leader. While neither is known, requests
 * wait for a {@link ClientLeaderSearch}.
 */
final class ClusterLeaderLocator implements LeaderLocator {
    /** The minimum time between two searches, however many requests are waiting. */
    private static final long SEARCH_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final ClientClusterMembershipTracker cluster;
    private final MonitoredPeerRegistry peers;
    private final Clock clock;
    private final World.Worker worker;
    private final RequestRetryQueue parked;
    private final AtomicBoolean searchRequested = new AtomicBoolean();

    private volatile @Nullable Found current;

    /** The reason why the last search found no leader. */
    private volatile String noLeaderReason;

    // The following fields are accessed only by the worker thread.

    /**
     * The searches in progress. Searches may overlap, so that an unresponsive address does not delay retries at the
     * other addresses.
     */
    private final List<CompletableFuture<MembersReply>> searches = new ArrayList<>();

    /**
     * The addresses at which earlier searches found the leader, most recent last. A new search contacts them last,
     * because a new search usually means that the previous leader has failed.
     */
    private final List<String> suspects = new ArrayList<>();

    private long lastSearchNanos;

    ClusterLeaderLocator(
            ClientClusterMembershipTracker cluster,
            MonitoredPeerRegistry peers,
            World.Worker worker,
            RequestRetryQueue parked) {
        this.cluster = cluster;
        this.peers = peers;
        this.worker = worker;
        this.parked = parked;
        clock = peers.sender.clock();
        noLeaderReason = String.join(", ", cluster.addresses()) + ": no member has reported a leader yet";
        lastSearchNanos = clock.nanoTime() - SEARCH_INTERVAL_NANOS;
    }

    @Override
    public boolean knowsLeader(long expected) {
        Found found = current;
        return found != null && found.isCurrent() && found.leader() == expected;
    }

    @Override
    public @Nullable RequestDestination locate(RetryingRequest<?> attempt, long nowNanos) {
        Found found = current;
        if (found != null && found.accepts(nowNanos) && found.reply.clusterId() == cluster.id()) {
            return found;
        }
        // Fail the attempt with NO_LEADER, which makes the request wait until a search finds the leader.
        attempt.failed(ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, noLeaderReason));
        refresh();
        return null;
    }

    @Override
    public List<RequestTargetMember> replicas() {
        MembersReply known = cluster.membersForStaleQueries();
        return known == null
                ? List.of()
                : known.list().members().stream()
                        .filter(member -> !member.address().isEmpty())
                        .map(member -> peers.of(member.id(), known.clusterId(), member.address())
                                .root())
                        .toList();
    }

    @Override
    public void refresh() {
        if (searchRequested.compareAndSet(false, true)) {
            try {
                worker.execute(() -> {
                    searchRequested.set(false);
                    search();
                });
            } catch (OutOfMemoryError e) {
                // The search could not be scheduled. Reset the flag, so that the next retry of a waiting request
                // schedules it again.
                searchRequested.set(false);
            }
        }
    }

    private void search() {
        long now = clock.nanoTime();
        if (peers.sender.hasStopped().getAsBoolean()
                || now - lastSearchNanos
                        < (searches.isEmpty() ? SEARCH_INTERVAL_NANOS : StaggeredFailoverCaller.STEP_NANOS)) {
            return;
        }
        lastSearchNanos = now;
        Found found = current;
        if (found != null) {
            // Move the previously found member to the end of the search order. It may be a deposed leader that is cut
            // off from the others and still reports itself as the leader.
            suspects.remove(found.peer.address);
            suspects.add(found.peer.address);
            suspects.retainAll(cluster.addresses());
        }
        ClientLeaderSearch pass = ClientLeaderSearch.begin(cluster, worker, ClientLeaderSearch.Goal.LEADER, suspects);
        CompletableFuture<MembersReply> search = pass.result();
        searches.add(search);
        var unused = search.whenComplete((reply, error) -> {
            searches.removeIf(CompletableFuture::isDone);
            if (error instanceof ClientLeaderSearch.NoReplyException failure) {
                noLeaderReason = RpcClientUtils.text(failure);
                if (failure.kind() != Failure.Kind.NO_LEADER) {
                    parked.stopAll(ReplyCallbackFactory.failure(failure.kind(), noLeaderReason));
                }
            } else if (error == null && reply.knowsLeader()) {
                onLeaderFound(reply);
            } else if (error == null) {
                cluster.onNoLeader(reply);
                List<String> foreign = pass.otherClusters();
                noLeaderReason = reply.address() + ": no leader is known there"
                        + (foreign.isEmpty()
                                ? ""
                                : "; another cluster listens at " + String.join(", ", foreign)
                                        + ". If it replaces this one, stop the old members or open a new client");
            }
        });
    }

    private void onLeaderFound(MembersReply reply) {
        List.copyOf(searches).forEach(other -> other.cancel(false));
        noLeaderReason = reply.address() + ": no leader answers there, and no other one was found";
        Found old = current;
        boolean stays = old != null && !old.peer.isRetired() && old.hasSameLeader(reply);
        if (old != null && stays && old.peer.address.equals(reply.address())) {
            old.peer.markAlive();
        }
        if (old == null || !stays || !old.accepts(clock.nanoTime()) || (old.relays && reply.isFromLeader())) {
            Found next = new Found(reply);
            var unused = next.peer.isUp(clock.nanoTime());
            next.peer.markAlive();
            current = next;
            if (old != null) {
                old.peer.retire();
            }
        }
        parked.wakeAll();
    }

    /** The member that a search has found: either the leader, or a follower that forwards requests to the leader. */
    private final class Found implements RequestDestination {
        final MembersReply reply;
        final boolean relays;
        final MonitoredPeer peer;

        Found(MembersReply reply) {
            this.reply = reply;
            relays = !reply.isFromLeader();
            peer = peers.create(reply.clusterId(), reply.address(), this::onPing);
        }

        private void onPing(MemberList list) {
            MembersReply ping = new MembersReply(reply.clusterId(), reply.address(), list);
            if (!cluster.accept(ping) || !hasSameLeader(ping)) {
                peer.retire();
            } else if (relays
                    && clock.nanoTime() - lastSearchNanos >= MonitoredPeer.REFRESH_TICKS * MonitoredPeer.TICK_NANOS) {
                // Requests are being relayed by a follower. Search for the leader periodically, because it may have
                // become directly reachable.
                search();
            }
        }

        boolean hasSameLeader(MembersReply other) {
            return other.clusterId() == reply.clusterId() && other.list().leader() == leader();
        }

        /**
         * Returns whether requests may be sent to this member. If the client has been idle and has stopped pinging the
         * member, the member must first respond to a new ping.
         */
        boolean accepts(long nowNanos) {
            return !peer.isRetired() && peer.isUp(nowNanos) && peer.heard().isDone();
        }

        @Override
        public RequestTargetMember target() {
            return peer.root();
        }

        @Override
        public long leader() {
            return reply.list().leader();
        }

        @Override
        public boolean relays() {
            return relays;
        }

        @Override
        public boolean isCurrent() {
            return !peer.isRetired() && !peer.isDown();
        }

        @Override
        public boolean isReplaced() {
            Found found = current;
            return found != null && !hasSameLeader(found.reply);
        }

        @Override
        public boolean leads(MemberList list) {
            return list.leaderAddress().equals(peer.address);
        }

        @Override
        public void onOverdue() {
            if (peer.isStalled() && !isReplaced()) {
                search();
            }
        }

        @Override
        public void onRefusal(Failure failure) {
            if (relays && failure.kind() == Failure.Kind.NOT_LEADER && failure.leader() == leader()) {
                // This request cannot be relayed, but others still can, so they must not wait for the search.
                refresh();
            } else {
                peer.retire();
            }
        }
    }
}
