package dev.coracle.internal.hosts;

import dev.coracle.internal.assembly.member.RaftMemberComponents;
import dev.coracle.internal.foundation.base.GroupNames;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.base.ReplyCallbackFactory;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.hosts.catalogue.GroupCatalogueState;
import dev.coracle.internal.hosts.catalogue.GroupMetadata;
import dev.coracle.internal.hosts.client.GroupLocations;
import dev.coracle.internal.hosts.client.HostRpcs;
import dev.coracle.internal.hosts.replicas.LocalReplicaRegistry;
import dev.coracle.internal.hosts.replicas.ReplicaLifecycleManager;
import dev.coracle.internal.hosts.replicas.ReplicaStatusCollector;
import dev.coracle.internal.hosts.replicas.ReplicaStatusSample;
import dev.coracle.internal.hosts.root.LeaderBalancer;
import dev.coracle.internal.hosts.status.HostStatusRpc;
import dev.coracle.internal.management.status.ReplicaReport;
import dev.coracle.internal.requests.local.DeferredRaftNodeReference;
import dev.coracle.internal.requests.local.MembershipAndLeaderTracker;
import dev.coracle.internal.requests.rpc.RpcResponder;
import dev.coracle.internal.requests.rpc.RpcTable;
import dev.coracle.node.Clock;
import dev.coracle.node.RaftNode;
import dev.coracle.node.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Handles the calls that locate groups, report on replicas, restart replicas and balance leaders. Thread-safe. */
record ReplicaManagementRpcHandler(
        Supplier<GroupCatalogueState> catalogue,
        DeferredRaftNodeReference root,
        MembershipAndLeaderTracker hosts,
        LocalReplicaRegistry replicas,
        ReplicaStatusCollector reports,
        LeaderBalancer balancer,
        Clock clock) {
    /**
     * How long a lookup waits for a linearizable read of the catalogue, before it responds with the groups that this
     * host knows.
     */
    private static final long CONFIRM_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** How long a status request waits for a replica's Raft node. */
    private static final long STATUS_NANOS = TimeUnit.SECONDS.toNanos(1);

    void addTo(RpcTable table) {
        table.on(HostRpcs.LOCATE, this::locate);
        table.on(HostStatusRpc.RPC, (none, responder) -> status(responder));
        table.on(HostRpcs.BALANCE_LEADERS, this::balanceLeaders);
        table.on(HostRpcs.RESTART_REPLICA, this::restart);
    }

    private void locate(List<String> names, RpcResponder<GroupLocations> responder) {
        List<GroupLocations.Location> found = find(names);
        RaftNode node = root.get();
        // Respond from the local catalogue if it has all the groups, and none of them was created at run time. A group
        // that was created at run time may have been deleted and recreated, so it needs a linearizable read.
        if (node == null
                || (found.size() == names.size()
                        && found.stream().noneMatch(each -> each.metadata().created()))) {
            responder.answer(new GroupLocations(found, false));
            return;
        }
        // Read linearizably, because this host's catalogue may be stale.
        node.read(
                clock.nanoTime() + CONFIRM_NANOS,
                ReplyCallbackFactory.of(
                        index -> responder.answer(confirmed(names)),
                        failure -> responder.answer(new GroupLocations(found, false))));
    }

    private GroupLocations confirmed(List<String> names) {
        // First check whether a requested group is still waiting to be added to the catalogue, and only then look the
        // groups up. In the opposite order, a group that is added between the two steps would be reported as
        // nonexistent.
        boolean complete = names.stream().noneMatch(this::awaitsRecord);
        return new GroupLocations(find(names), complete);
    }

    /** Returns whether this host has declared a group that the cluster's catalogue of groups has not recorded yet. */
    private boolean awaitsRecord(String name) {
        GroupCatalogueState state = catalogue.get();
        ReplicaLifecycleManager lifecycle = replicas.lifecycle(name);
        return lifecycle != null
                && lifecycle.metadata() == null
                && state.group(name) == null
                && !state.deletions().declared().contains(GroupNames.setOf(name));
    }

    private List<GroupLocations.Location> find(List<String> names) {
        GroupCatalogueState state = catalogue.get();
        List<GroupLocations.Location> found = new ArrayList<>();
        for (String name : names) {
            GroupMetadata group = state.group(name);
            if (group != null) {
                int shards = state.shards().getOrDefault(name.substring(0, Math.max(0, name.indexOf('/'))), 0);
                found.add(new GroupLocations.Location(group, leaderHost(name), shards));
            }
        }
        return found;
    }

    private long leaderHost(String group) {
        ReplicaLifecycleManager lifecycle = replicas.lifecycle(group);
        RaftMemberComponents<?, ?, ?> running = lifecycle == null ? null : lifecycle.running();
        return running == null ? 0 : MemberIds.hostOf(running.node().leader());
    }

    private void status(RpcResponder<HostStatusRpc.Content> responder) {
        var unused = reports.ask(replicas.own(), clock.nanoTime() + STATUS_NANOS)
                .thenAccept(samples -> {
                    List<ReplicaReport> all =
                            samples.stream().map(ReplicaStatusSample::report).toList();
                    responder.answer(HostStatusRpc.Content.of(root.id(), hosts.members(), all, catalogue.get()));
                });
    }

    private void restart(HostRpcs.Restart request, RpcResponder<VoidResult> responder) {
        ReplicaLifecycleManager lifecycle = replicas.lifecycle(request.group());
        if (lifecycle == null) {
            responder.refuse(MemberIds.hostNameOf(root.id()) + " knows no group of that name");
        } else {
            var unused = lifecycle
                    .restart()
                    .thenAccept(problem ->
                            problem.ifPresentOrElse(responder::refuse, () -> responder.answer(VoidResult.DONE)));
        }
    }

    private void balanceLeaders(HostRpcs.Balance request, RpcResponder<Integer> responder) throws MalformedException {
        long leftNanos = request.leftNanos();
        ByteReader.require(leftNanos > 0, "leftNanos", leftNanos + " must be greater than 0");
        long deadlineNanos = clock.nanoTime() + RpcTable.allowedNanos(leftNanos);
        Reply<Integer> reply = responder.asHostReply();
        if (Objects.equals(request.ownOnly(), true)) {
            balancer.balanceOwn(deadlineNanos, reply);
        } else {
            balancer.balance(deadlineNanos, reply);
        }
    }
}
