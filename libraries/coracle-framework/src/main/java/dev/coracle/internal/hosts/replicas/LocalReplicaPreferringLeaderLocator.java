package dev.coracle.internal.hosts.replicas;

import dev.coracle.Consistency;
import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.world.Caller;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.client.GroupLeaderHostLocator;
import dev.coracle.internal.requests.command.QueryTask;
import dev.coracle.internal.requests.command.StateMachineCallTask;
import dev.coracle.internal.requests.effects.DeliverMessagesTask;
import dev.coracle.internal.requests.effects.EffectQueryTask;
import dev.coracle.internal.requests.effects.OutboxAdminTask;
import dev.coracle.internal.requests.local.GroupAddressBook;
import dev.coracle.internal.requests.retry.FetchSchemaTask;
import dev.coracle.internal.requests.retry.LeaderTask;
import dev.coracle.internal.requests.retry.LeaderTaskCodec;
import dev.coracle.internal.requests.retry.RequestRetryQueue;
import dev.coracle.internal.requests.retry.ResultDecoder;
import dev.coracle.internal.requests.retry.RetryingRequest;
import dev.coracle.internal.requests.route.InProcessRpcCaller;
import dev.coracle.internal.requests.route.LeaderAttributesTask;
import dev.coracle.internal.requests.route.MonitoredPeer;
import dev.coracle.internal.requests.route.MonitoredPeerRegistry;
import dev.coracle.internal.requests.route.RequestDestination;
import dev.coracle.internal.requests.route.RequestTargetMember;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.internal.requests.version.RaiseMinimumVersionTask;
import dev.coracle.node.Failure;
import dev.coracle.node.RaftNode;
import dev.coracle.node.text.Reason;
import dev.coracle.raft.RawNode;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Routes the requests of a host's own client through the local replica while that is running, and otherwise through
 * other hosts.
 */
final class LocalReplicaPreferringLeaderLocator extends GroupLeaderHostLocator {
    private final ReplicaLifecycleManager lifecycle;
    private final long ownHost;
    private final GroupAddressBook contacts;
    private final MonitoredPeerRegistry peers;

    LocalReplicaPreferringLeaderLocator(
            ReplicaLifecycleManager lifecycle,
            long ownHost,
            GroupAddressBook contacts,
            MonitoredPeerRegistry peers,
            RequestRetryQueue parked) {
        super(lifecycle.name(), peers.sender, parked);
        this.lifecycle = lifecycle;
        this.ownHost = ownHost;
        this.contacts = contacts;
        this.peers = peers;
    }

    @Override
    public @Nullable RequestDestination locate(RetryingRequest<?> attempt, long nowNanos) {
        RaftMemberComponents<?, ?, ?> local = lifecycle.serving();
        GroupMetadata group = lifecycle.metadata();
        LeaderTask<?> task = attempt.task();
        if (lifecycle.isDeleted()) {
            attempt.giveUp(ReplyCallbackFactory.refused(lifecycle.status().whyNotRunning()));
            return null;
        } else if (group == null
                || (local == null && group.replicas().size() == 1 && group.replicaOn(ownHost) != null)) {
            attempt.failed(ReplyCallbackFactory.failure(
                    Failure.Kind.NO_LEADER, lifecycle.status().whyNotRunning()));
            return null;
        } else if (task instanceof DeliverMessagesTask deliver
                && deliver.delivery().recipientCluster() != group.clusterId()) {
            // The recipient group has been replaced by another group with the same name.
            attempt.giveUp(ReplyCallbackFactory.refused("the recipient has been replaced"));
            return null;
        } else if (local != null
                && task instanceof QueryTask<?> query
                && query.consistency() == Consistency.STALE
                && local.queries().servesStaleQueries()) {
            queryLocally(local, query.query(), attempt);
            return null;
        } else if (local == null || isAlwaysEncoded(task)) {
            return choose(attempt, nowNanos, group);
        } else if (task instanceof RaiseMinimumVersionTask || local.settings().service != null) {
            // Encode the task and send it to the local replica, as a remote client would. Two cases need this: a
            // RaiseMinimumVersionTask gets its handler from the receiver, and a built-in service such as the store
            // validates commands on the receiving side.
            return toHost(ownHost, peers.local(), group, true);
        }
        local.route().send(attempt, attempt.tryDeadlineNanos() - nowNanos);
        return null;
    }

    /**
     * Serves a stale query from the local replica. The result is decoded like a remote one, so that the application's
     * code cannot block the replica. After a failure, the query goes to the leader, unless it is a refused scan.
     */
    private <R extends @Nullable Object> void queryLocally(
            RaftMemberComponents<?, R, ?> local, byte[] query, RetryingRequest<?> attempt) {
        QueryTask<R> task = new QueryTask<>(query, local.settings().results, null, false);
        ResultDecoder decoder = ResultDecoder.in(lifecycle.threads().queue(), peers.sender.clock());
        local.queries()
                .runStale(
                        query,
                        attempt.tryDeadlineNanos(),
                        ReplyCallbackFactory.<R>of(
                                result -> decoder.decode(
                                        attempt, LeaderTaskCodec.result(task, result, lifecycle.name()), RawNode.NONE),
                                failure -> attempt.failed(
                                        failure.kind() == Failure.Kind.OVERLOADED
                                                ? failure
                                                : ReplyCallbackFactory.failure(
                                                        Failure.Kind.NO_LEADER,
                                                        Reason.LOCAL_REPLICA_FAILED,
                                                        Reason.LOCAL_REPLICA_FAILED.words() + failure.text()))));
    }

    /**
     * Returns whether a task must be encoded and decoded even if the leader is in this process. Such a task gets its
     * dependencies from the leader's decoder, and cannot run without them.
     */
    private static boolean isAlwaysEncoded(LeaderTask<?> task) {
        return task instanceof QueryTask<?>
                || task instanceof StateMachineCallTask<?>
                || task instanceof DeliverMessagesTask
                || task instanceof FetchSchemaTask
                || task instanceof LeaderAttributesTask
                || task instanceof OutboxAdminTask
                || task instanceof EffectQueryTask<?>;
    }

    @Override
    public List<RequestTargetMember> replicas() {
        GroupMetadata group = lifecycle.metadata();
        return group == null || lifecycle.isDeleted() ? List.of() : replicasOf(group);
    }

    @Override
    public long leader() {
        RaftMemberComponents<?, ?, ?> local = lifecycle.serving();
        long leader = local == null ? RawNode.NONE : local.node().leader();
        return leader == RawNode.NONE ? super.leader() : MemberIds.hostOf(leader);
    }

    /** Compares the cluster IDs, because the local replica may belong to a replaced group with the same name. */
    @Override
    public @Nullable RaftNode localNode(long clusterId) {
        RaftMemberComponents<?, ?, ?> local = lifecycle.serving();
        return local != null && local.context().identity().clusterId() == clusterId
                ? local.node().get()
                : null;
    }

    @Override
    protected @Nullable MonitoredPeer peer(long host) {
        if (host == ownHost) {
            return lifecycle.serving() == null ? null : peers.local();
        }
        String address = host == 0 ? null : contacts.addressOf(host);
        return address == null ? null : peers.of(host, 0, address);
    }

    @Override
    protected Caller caller(MonitoredPeer peer) {
        return peer.isLocal() ? new InProcessRpcCaller(this::localCalls) : super.caller(peer);
    }

    private @Nullable CallHandler localCalls() {
        RaftMemberComponents<?, ?, ?> local = lifecycle.running();
        return local == null
                ? null
                : new ReplicaCallHandler(
                        local.calls(), local.node(), lifecycle.threads().queue(), () -> false);
    }

    /**
     * Does nothing. This locator learns the leader from the local replica, and from the responses of hosts that refuse
     * a request.
     */
    @Override
    protected void lookUp() {}

    @Override
    protected String explain(Throwable error, MonitoredPeer peer) {
        return (lifecycle.concernsHost() && lifecycle.running() == null
                        ? lifecycle.status().whyNotRunning() + "; "
                        : "")
                + RpcClientUtils.text(error);
    }
}
