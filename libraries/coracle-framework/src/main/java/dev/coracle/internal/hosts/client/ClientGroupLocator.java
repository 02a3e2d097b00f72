package dev.coracle.internal.hosts.client;

import dev.coracle.Member;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.route.MonitoredPeer;
import dev.coracle.internal.requests.route.MonitoredPeerRegistry;
import dev.coracle.internal.requests.route.RequestDestination;
import dev.coracle.internal.requests.route.RequestTargetMember;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.node.Failure;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Locates one hosted group for a client, using the result of the latest {@linkplain GroupLocationResolver lookup}. Thread-safe.
 */
public final class ClientGroupLocator extends GroupLeaderHostLocator implements GroupLocationResolver.Client {
    /**
     * The group's metadata, which says where the group runs, and the ID of the cluster whose hosts reported that
     * metadata.
     */
    private record Place(long rootId, GroupMetadata metadata) {}

    private final ExpectedGroupDescriptor expected;
    private final ClientClusterMembershipTracker cluster;
    private final MonitoredPeerRegistry peers;
    private final GroupLocationResolver lookups;

    private volatile @Nullable Place place;
    private volatile int shards;
    private volatile boolean isNew = true;

    /**
     * The first location that was found for the group in the current cluster. The group ID in this location is used to
     * detect that the group was deleted and recreated with the same name. Written only by the worker thread.
     */
    private volatile @Nullable Place first;

    /** Whether the group is known to have been deleted. Never reset. */
    private volatile boolean deleted;

    public ClientGroupLocator(
            ExpectedGroupDescriptor expected,
            ClientClusterMembershipTracker cluster,
            MonitoredPeerRegistry peers,
            GroupLocationResolver lookups,
            RequestRetryQueue parked) {
        super(expected.name(), peers.sender, parked);
        this.expected = expected;
        this.cluster = cluster;
        this.peers = peers;
        this.lookups = lookups;
        noLeaderReason = "no host has located it yet";
    }

    @Override
    public String name() {
        return expected.name();
    }

    @Override
    public boolean isNew() {
        return isNew;
    }

    boolean isDeleted() {
        return deleted;
    }

    /**
     * Returns whether the group has been deleted and recreated, that is, whether {@code group} describes a newer group
     * than the one that this locator first found.
     */
    boolean precedes(GroupMetadata group) {
        Place known = first;
        return known != null && known.rootId == cluster.id() && known.metadata.id() < group.id();
    }

    /**
     * Returns the number of shards in the group's shard set, or 0 if the group is not a shard or has not been located.
     */
    int shards() {
        return shards;
    }

    /**
     * Returns the hosts that have a replica, identified by host ID, or an empty list until the group has been located.
     */
    List<Member> members() {
        Place known = place;
        long leader = leader();
        return cluster.members().members().stream()
                .filter(host -> known != null && known.metadata.replicaOn(host.id()) != null)
                .map(host -> new Member(
                        host.id(), host.address(), host.id() == leader ? Member.Role.LEADER : Member.Role.VOTER))
                .toList();
    }

    @Override
    public @Nullable RequestDestination locate(RetryingRequest<?> attempt, long nowNanos) {
        Place known = place;
        if (deleted) {
            attempt.giveUp(ReplyCallbackFactory.refused(GroupNames.deleted(name())));
            return null;
        } else if (known != null && hostsOf(known) != null && attempt.task() instanceof LocateGroupTask task) {
            attempt.onReply(LeaderTaskCodec.result(task, VoidResult.DONE, ""), RawNode.NONE);
            return null;
        } else if (known == null || known.rootId != cluster.id()) {
            park(attempt, noLeaderReason);
            return null;
        }
        return choose(attempt, nowNanos, known.metadata);
    }

    @Override
    public List<RequestTargetMember> replicas() {
        Place known = place;
        return known == null ? List.of() : replicasOf(known.metadata);
    }

    /** Returns the hosts that have reported a location, or null if they are not this client's cluster. */
    private @Nullable List<Member> hostsOf(Place known) {
        MembersReply hosts = cluster.membersForStaleQueries();
        return hosts != null && hosts.clusterId() == known.rootId ? hosts.list().members() : null;
    }

    @Override
    protected @Nullable MonitoredPeer peer(long host) {
        Place known = place;
        if (known == null) {
            return null;
        }
        for (Member member : Objects.requireNonNullElse(hostsOf(known), List.<Member>of())) {
            if (member.id() == host && !member.address().isEmpty()) {
                return peers.of(host, known.rootId, member.address());
            }
        }
        return null;
    }

    @Override
    protected void lookUp() {
        lookups.request(this);
    }

    @Override
    protected String explain(Throwable error, MonitoredPeer peer) {
        return RpcClientUtils.isOtherCluster(error) ? expected.noReplicaAt(peer.address) : RpcClientUtils.text(error);
    }

    @Override
    public GroupLocationResolver.Lookup beginLookup() {
        isNew = false;
        // Note which requests are already waiting. If the lookup fails, fail only those requests, because a new lookup
        // may succeed for a request that arrives later.
        List<RetryingRequest<?>> waiting = parked.list();
        return new GroupLocationResolver.Lookup() {
            @Override
            public void found(long rootId, GroupLocations.Location location) {
                Place earliest = first;
                if (precedes(location.metadata())) {
                    absent();
                    return;
                } else if (earliest != null
                        && earliest.rootId == rootId
                        && earliest.metadata.id() != location.metadata().id()) {
                    // Ignore this stale location. The responding host still lists an older group with the same name.
                    return;
                }
                String conflict = expected.conflict(location);
                if (conflict != null) {
                    place = null;
                    failed(ReplyCallbackFactory.refused("it " + conflict));
                    return;
                }
                Place before = place;
                shards = location.shards();
                place = new Place(rootId, location.metadata());
                first = earliest != null && earliest.rootId == rootId ? earliest : place;
                boolean newLeader = location.leaderHost() != 0 && location.leaderHost() != leader();
                if (newLeader) {
                    onLeader(location.leaderHost());
                }
                if (newLeader || before == null || before.rootId != rootId) {
                    parked.wakeAll();
                }
            }

            @Override
            public void absent() {
                Place earliest = first;
                deleted = deleted || (earliest != null && earliest.rootId == cluster.id());
                place = null;
                stop(ReplyCallbackFactory.refused(deleted ? GroupNames.deleted(name()) : expected.absence()));
            }

            @Override
            public void failed(Failure failure) {
                noLeaderReason = failure.text();
                if (failure.kind() != Failure.Kind.NO_LEADER) {
                    stop(ReplyCallbackFactory.failure(failure.kind(), describe(failure.text())));
                }
            }

            private void stop(Failure failure) {
                waiting.forEach(attempt -> attempt.stop(failure));
                if (!parked.list().isEmpty()) {
                    lookUp();
                }
            }
        };
    }
}
