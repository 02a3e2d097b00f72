package dev.coracle.internal.hosts.client;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.catalogue.ReplicaMetadata;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.route.LeaderLocator;
import dev.coracle.internal.requests.route.MonitoredPeer;
import dev.coracle.internal.requests.route.RequestClockAndTimeouts;
import dev.coracle.internal.requests.route.RequestDestination;
import dev.coracle.internal.requests.route.RequestTargetMember;
import dev.coracle.internal.requests.rpc.MemberList;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the host that receives a hosted group's requests. This is the last known leader if it is reachable, and
 * otherwise another replica, which relays the request and reports the leader. Subclasses supply the locations of the
 * replicas. Thread-safe.
 */
public abstract class GroupLeaderHostLocator implements LeaderLocator {
    /**
     * How long this process disables the forwarding of its requests by replicas after one of the group's hosts has
     * become unreachable. A replica may still regard that host as the leader, and a request forwarded to it would have
     * an unknown outcome. The ban is temporary, because the host may be a working leader that only this process cannot
     * reach.
     */
    private static final long RELAY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(2500);

    /**
     * How long this process trusts a replica's report of who the leader is. During this time, it allows followers to
     * forward its queries to that leader.
     */
    private static final long VOUCHED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Vouched(long host, long sinceNanos) {}

    protected final RequestRetryQueue parked;

    /** The reason why the last attempt or lookup found no leader. */
    protected volatile String noLeaderReason = "none answers";

    private final String group;
    private final RequestClockAndTimeouts sender;
    private final Map<Long, RequestTargetMember> targets = new ConcurrentHashMap<>();

    /**
     * The ID of the leader's host, or 0 if unknown. This is only a hint, and any thread that learns of a new leader
     * overwrites it.
     */
    private volatile long leaderHost;

    /**
     * The ID of the last host that failed to serve this group. While no leader is known, requests go to the host that
     * follows it in the list of replicas.
     */
    private volatile long avoidedHost;

    /** The leader that a replica most recently reported in a NOT_LEADER response, and the time of that response. */
    private volatile Vouched vouched = new Vouched(0, 0);

    /**
     * The future of a host's first response, for the host that requests most recently had to wait for. It is remembered
     * so that the callback that retries the waiting requests is registered only once.
     */
    private volatile @Nullable Object awaited;

    protected GroupLeaderHostLocator(String group, RequestClockAndTimeouts sender, RequestRetryQueue parked) {
        this.group = group;
        this.sender = sender;
        this.parked = parked;
    }

    /**
     * Returns the object that monitors a host's responsiveness, or null if the host is unknown or cannot serve the
     * group.
     */
    protected abstract @Nullable MonitoredPeer peer(long host);

    /** Requests the group's current replicas and leader, if there is a host to ask. */
    protected abstract void lookUp();

    /** Returns an error message that explains a failed call to a replica. */
    protected abstract String explain(Throwable error, MonitoredPeer peer);

    protected Caller caller(MonitoredPeer peer) {
        return peer.root().caller;
    }

    /** Returns the ID of the leader's host, or 0 if unknown. */
    public long leader() {
        return leaderHost;
    }

    protected final void onLeader(long host) {
        // Write only on a change, to avoid cache-line invalidation.
        if (leaderHost != host) {
            leaderHost = host;
        }
    }

    @Override
    public final boolean knowsLeader(long memberId) {
        long host = MemberIds.hostOf(memberId);
        MonitoredPeer peer = host == leader() ? peer(host) : null;
        return peer != null && !peer.isDown();
    }

    /**
     * Queues a request for a later retry, and starts to look up the group's replicas and leader. The request is retried
     * early if the lookup returns new information.
     */
    protected final void park(RetryingRequest<?> attempt, String reason) {
        attempt.failed(ReplyCallbackFactory.failure(Failure.Kind.NO_LEADER, describe(reason)));
        lookUp();
    }

    protected final String describe(String text) {
        return "group \"" + group + "\": " + text;
    }

    /** Chooses the host for a request, given the group's replicas. See {@link #locate}. */
    protected final @Nullable RequestDestination choose(
            RetryingRequest<?> attempt, long nowNanos, GroupMetadata group) {
        long leader = leader();
        long host = isUp(leader, nowNanos) ? leader : otherHost(group.replicas(), nowNanos);
        MonitoredPeer peer = peer(host);
        if (peer == null) {
            park(attempt, "none of its hosts can be reached: " + noLeaderReason);
            return null;
        }
        CompletableFuture<?> heard = peer.heard();
        if (!heard.isDone() && !attempt.task().isIdempotent() && !peer.isLocal()) {
            // Delay a non-idempotent request until the host has responded at least once. If it were sent to an
            // unresponsive host, its outcome would be unknown, and it could not be retried elsewhere.
            park(attempt, peer.address + " has not answered yet");
            Object sign = heard;
            if (!sign.equals(awaited)) {
                awaited = heard;
                var unused = heard.thenRun(parked::wakeAll);
            }
            return null;
        }
        // Send a query directly to the leader if possible, because this process can then ask the leader whether the
        // query hangs. Let a follower forward the query only if this process cannot reach the leader, and a replica has
        // recently confirmed who the leader is.
        boolean direct = attempt.task().isRepeatedAsQuery() && (host == leader || !isVouched(leader, nowNanos));
        return toHost(host, peer, group, !direct && mayRelay(group.replicas(), nowNanos));
    }

    protected final RequestDestination toHost(long host, MonitoredPeer peer, GroupMetadata group, boolean relays) {
        long leader = leader();
        return new ToHost(this, targetOn(host, peer, group), host, relays && leader != 0 ? leader : host, relays);
    }

    private RequestTargetMember targetOn(long host, MonitoredPeer peer, GroupMetadata group) {
        RequestTargetMember target = targets.get(host);
        if (target == null || !target.peer.equals(peer) || target.clusterId != group.clusterId()) {
            target = new RequestTargetMember(sender, peer, caller(peer), group.clusterId());
            targets.put(host, target);
        }
        return target;
    }

    protected final List<RequestTargetMember> replicasOf(GroupMetadata group) {
        List<RequestTargetMember> replicas = new ArrayList<>();
        for (ReplicaMetadata replica : group.replicas()) {
            MonitoredPeer peer = peer(replica.host());
            if (peer != null) {
                replicas.add(targetOn(replica.host(), peer, group));
            }
        }
        return replicas;
    }

    @Override
    public final void refresh() {
        lookUp();
    }

    private boolean isVouched(long leader, long nowNanos) {
        Vouched last = vouched;
        return leader != 0 && last.host == leader && nowNanos - last.sinceNanos < VOUCHED_NANOS;
    }

    private boolean isUp(long host, long nowNanos) {
        MonitoredPeer peer = peer(host);
        return peer != null && peer.isUp(nowNanos);
    }

    /** Returns the next reachable host that has a replica, or 0 if all such hosts are down. */
    private long otherHost(List<ReplicaMetadata> replicas, long nowNanos) {
        long avoided = avoidedHost;
        long first = 0;
        for (ReplicaMetadata replica : replicas) {
            if (isUp(replica.host(), nowNanos)) {
                if (replica.host() > avoided) {
                    return replica.host();
                }
                first = first == 0 ? replica.host() : first;
            }
        }
        return first;
    }

    private boolean mayRelay(List<ReplicaMetadata> replicas, long nowNanos) {
        for (ReplicaMetadata replica : replicas) {
            MonitoredPeer peer = peer(replica.host());
            if (peer != null && peer.wentDownWithin(RELAY_DELAY_NANOS, nowNanos)) {
                return false;
            }
        }
        return true;
    }

    private record ToHost(
            GroupLeaderHostLocator group, RequestTargetMember target, long host, long leader, boolean relays)
            implements RequestDestination {
        @Override
        public long leaderOf(long memberId) {
            return MemberIds.hostOf(memberId);
        }

        @Override
        public boolean isCurrent() {
            return group.leader() == leader && !target.peer.isDown();
        }

        @Override
        public boolean isReplaced() {
            long known = group.leader();
            return known != leader && group.knowsLeader(known);
        }

        @Override
        public boolean leads(MemberList reply) {
            return MemberIds.hostOf(reply.leader()) == host;
        }

        @Override
        public void onOverdue() {
            group.lookUp();
        }

        @Override
        public void onSuccess(long relayedTo) {
            group.onLeader(relayedTo == RawNode.NONE ? host : MemberIds.hostOf(relayedTo));
        }

        @Override
        public void onRefusal(Failure failure) {
            group.noLeaderReason = failure.text();
            group.avoidedHost = host;
            if (failure.kind() == Failure.Kind.NOT_LEADER) {
                long named = MemberIds.hostOf(failure.leader());
                group.vouched = new Vouched(named, group.sender.clock().nanoTime());
                group.onLeader(named);
            } else if (group.leaderHost == host) {
                group.onLeader(0);
            }
            group.lookUp();
        }

        @Override
        public Failure failureOf(Throwable error) {
            return new Failure(
                    RpcClientUtils.leaderFailure(error, host).kind(), host, group.explain(error, target.peer));
        }
    }
}
