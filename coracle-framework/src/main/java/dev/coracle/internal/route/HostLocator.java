package dev.coracle.internal.route;

import dev.coracle.Caller;
import dev.coracle.internal.base.Replies;
import dev.coracle.internal.catalogue.GroupRow;
import dev.coracle.internal.catalogue.ReplicaRow;
import dev.coracle.internal.request.Attempt;
import dev.coracle.internal.request.ParkedAttempts;
import dev.coracle.internal.rpc.Calls;
import dev.coracle.internal.rpc.MemberList;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Chooses among the hosts of a group's replicas: the last known leader, or else one that relays and names the leader. Subclasses
 * tell where the replicas are. Thread-safe.
 */
public abstract class HostLocator implements Locator {
    /**
     * For how long after a host has gone down no replica is asked to relay. It might still take that host for the leader, and
     * the request would end with an unknown outcome. Afterwards the host may be out of reach for this sender alone.
     */
    private static final long RELAY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(2500);

    /** For this long after a replica has named a host as the leader, queries may be relayed to that host. */
    private static final long VOUCHED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private record Vouched(long host, long sinceNanos) {}

    protected final ParkedAttempts parked;

    /** Why the last try or lookup has found no leader. */
    protected volatile String noLeaderReason = "none answers";

    private final String group;
    private final Sender sender;
    private final Map<Long, Target> targets = new ConcurrentHashMap<>();

    /** The id of the leader's host, or 0. A hint: any thread that learns of another one overwrites it. */
    private volatile long leaderHost;

    /** The last host that could not serve this group. Without a leader, requests go to the one after it. */
    private volatile long avoidedHost;

    /** The leader that a replica has last named in a refusal. */
    private volatile Vouched vouched = new Vouched(0, 0);

    /** The future of the last sign of life for which parked attempts have waited. */
    private volatile @Nullable Object awaited;

    protected HostLocator(String group, Sender sender, ParkedAttempts parked) {
        this.group = group;
        this.sender = sender;
        this.parked = parked;
    }

    /** Null if the host is unknown, or cannot serve the group. */
    protected abstract @Nullable Peer peer(long host);

    /** Asks for news of the group, if there is somebody to ask. */
    protected abstract void lookUp();

    /** What it means that a call to a replica has failed. */
    protected abstract String explain(Throwable error, Peer peer);

    protected Caller caller(Peer peer) {
        return peer.root().caller;
    }

    /** The id of the leader's host, or 0. */
    public long leader() {
        return leaderHost;
    }

    protected final void onLeader(long host) {
        // Each write would take the field out of the senders' caches.
        if (leaderHost != host) {
            leaderHost = host;
        }
    }

    @Override
    public final boolean knowsLeader(long memberId) {
        long host = ReplicaRow.hostOf(memberId);
        Peer peer = host == leader() ? peer(host) : null;
        return peer != null && !peer.isDown();
    }

    /** Parks the attempt. A lookup that brings news wakes it. */
    protected final void park(Attempt<?> attempt, String reason) {
        attempt.failed(Replies.failure(Failure.Kind.NO_LEADER, describe(reason)));
        lookUp();
    }

    protected final String describe(String text) {
        return "group \"" + group + "\": " + text;
    }

    /** Implements {@link #locate} for a group whose replicas are known. */
    protected final @Nullable Destination choose(Attempt<?> attempt, long nowNanos, GroupRow row) {
        long leader = leader();
        long host = isUp(leader, nowNanos) ? leader : otherHost(row.replicas(), nowNanos);
        Peer peer = peer(host);
        if (peer == null) {
            park(attempt, "none of its hosts can be reached: " + noLeaderReason);
            return null;
        }
        CompletableFuture<?> heard = peer.heard();
        if (!heard.isDone() && !attempt.task().isIdempotent() && !peer.isLocal()) {
            // If the host is silent, this request could never be taken back and sent to another.
            park(attempt, peer.address + " has not answered yet");
            Object sign = heard;
            if (!sign.equals(awaited)) {
                awaited = heard;
                var unused = heard.thenRun(parked::wakeAll);
            }
            return null;
        }
        // Only the replica that has a query knows whether it hangs there, and a relay would hide that replica. So a
        // query is relayed only to a leader that is certainly out of reach, and not merely gone.
        boolean direct = attempt.task().isRepeatedAsQuery() && (host == leader || !isVouched(leader, nowNanos));
        return toHost(host, peer, row, !direct && mayRelay(row.replicas(), nowNanos));
    }

    protected final Destination toHost(long host, Peer peer, GroupRow row, boolean relays) {
        Target target = targets.get(host);
        if (target == null || !target.peer.equals(peer) || target.clusterId != row.clusterId()) {
            target = new Target(sender, peer, caller(peer), row.clusterId());
            targets.put(host, target);
        }
        long leader = leader();
        return new ToHost(this, target, host, relays && leader != 0 ? leader : host, relays);
    }

    private boolean isVouched(long leader, long nowNanos) {
        Vouched last = vouched;
        return leader != 0 && last.host == leader && nowNanos - last.sinceNanos < VOUCHED_NANOS;
    }

    private boolean isUp(long host, long nowNanos) {
        Peer peer = peer(host);
        return peer != null && peer.isUp(nowNanos);
    }

    /** The host of any replica; 0 if all are down. */
    private long otherHost(List<ReplicaRow> replicas, long nowNanos) {
        long avoided = avoidedHost;
        long first = 0;
        for (ReplicaRow replica : replicas) {
            if (isUp(replica.host(), nowNanos)) {
                if (replica.host() > avoided) {
                    return replica.host();
                }
                first = first == 0 ? replica.host() : first;
            }
        }
        return first;
    }

    private boolean mayRelay(List<ReplicaRow> replicas, long nowNanos) {
        for (ReplicaRow replica : replicas) {
            Peer peer = peer(replica.host());
            if (peer != null && peer.wentDownWithin(RELAY_DELAY_NANOS, nowNanos)) {
                return false;
            }
        }
        return true;
    }

    private record ToHost(HostLocator group, Target target, long host, long leader, boolean relays)
            implements Destination {
        @Override
        public long leaderOf(long memberId) {
            return ReplicaRow.hostOf(memberId);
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
            return ReplicaRow.hostOf(reply.leader()) == host;
        }

        @Override
        public void onOverdue() {
            group.lookUp();
        }

        @Override
        public void onSuccess(long relayedTo) {
            group.onLeader(relayedTo == RawNode.NONE ? host : ReplicaRow.hostOf(relayedTo));
        }

        @Override
        public void onRefusal(Failure failure) {
            group.noLeaderReason = failure.text();
            group.avoidedHost = host;
            if (failure.kind() == Failure.Kind.NOT_LEADER) {
                long named = ReplicaRow.hostOf(failure.leader());
                group.vouched = new Vouched(named, group.sender.clock().nanoTime());
                group.onLeader(named);
            } else if (group.leaderHost == host) {
                group.onLeader(0);
            }
            group.lookUp();
        }

        @Override
        public Failure failureOf(Throwable error) {
            return new Failure(Calls.leaderFailure(error, host).kind(), host, group.explain(error, target.peer));
        }
    }
}
