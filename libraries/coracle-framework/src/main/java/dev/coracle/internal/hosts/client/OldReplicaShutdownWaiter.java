package dev.coracle.internal.hosts.client;

import dev.coracle.Member;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.hosts.backup.RestoreStep;
import dev.coracle.internal.hosts.catalogue.GroupRestorePlan;
import dev.coracle.internal.management.backup.SnapshotDownloadStream;
import dev.coracle.internal.management.client.ClientClusterMembershipTracker.MembersReply;
import dev.coracle.internal.management.client.MemberAdminClient;
import dev.coracle.internal.requests.rpc.RpcClientUtils;
import dev.coracle.transport.tcp.CallException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Waits until the old replicas of the groups restored by an {@link OnlineRestoreClient} have stopped. An old replica
 * keeps serving queries until its host learns of the restore. Blocks the calling thread.
 */
final class OldReplicaShutdownWaiter {
    private final MemberAdminClient calls;
    private final MembersReply hosts;

    /** Maps each host's ID to the restore plans of the groups that have an old replica on that host. */
    private final Map<Long, List<GroupRestorePlan>> byHost = new TreeMap<>();

    OldReplicaShutdownWaiter(MemberAdminClient calls, MembersReply hosts) {
        this.calls = calls;
        this.hosts = hosts;
    }

    /** Returns the locations of the named groups, omitting groups that do not exist. */
    List<GroupLocations.Location> locate(List<String> names) throws IOException {
        List<GroupLocations.Location> found = new ArrayList<>();
        for (int first = 0; first < names.size(); first += GroupLocations.MAX_NAMES) {
            List<String> request = names.subList(first, Math.min(names.size(), first + GroupLocations.MAX_NAMES));
            found.addAll(SnapshotDownloadStream.await(calls.run(
                            calls.timeout(),
                            () -> calls.call(hosts.clusterId(), hosts.address(), HostRpcs.LOCATE, request)))
                    .found());
        }
        return found;
    }

    /**
     * Records which hosts run the replicas that the restore will replace. Called just before the restore takes effect.
     */
    void find(List<GroupRestorePlan> foundings, LongPredicate answers) throws IOException {
        Map<String, GroupRestorePlan> replacing = new TreeMap<>();
        foundings.stream()
                .filter(restorePlan -> restorePlan.replaced() != 0)
                .forEach(restorePlan -> replacing.put(restorePlan.group(), restorePlan));
        for (GroupLocations.Location old : locate(List.copyOf(replacing.keySet()))) {
            GroupRestorePlan restorePlan =
                    Objects.requireNonNull(replacing.get(old.metadata().name()));
            old.metadata().hosts().stream()
                    .filter(host -> host != restorePlan.host() && answers.test(host))
                    .forEach(host -> byHost.computeIfAbsent(host, absent -> new ArrayList<>())
                            .add(restorePlan));
        }
    }

    /**
     * Waits until the old replicas of the restored groups have stopped. Does not wait for replicas on unresponsive
     * hosts. Those replicas are too few to form a majority, because the restore is refused if they could form one.
     */
    void awaitStops() {
        for (Member host : hosts.list().members()) {
            for (GroupRestorePlan restorePlan : byHost.getOrDefault(host.id(), List.of())) {
                if (!maybeAwait(host, restorePlan)) {
                    break;
                }
            }
        }
    }

    /**
     * Waits for one old replica of a restored group to stop. Returns false if the replica's host is unresponsive.
     * Returns true if the host responds, even with a refusal, because a host refuses this call while the replica is
     * shutting down.
     */
    private boolean maybeAwait(Member host, GroupRestorePlan restorePlan) {
        RestoreStep.Call request = awaitRequest(host.id(), restorePlan);
        try {
            return SnapshotDownloadStream.await(calls.run(
                    calls.timeout(),
                    () -> calls.call(hosts.clusterId(), host.address(), HostRpcs.RESTORE, request)
                            .handle((reply, error) ->
                                    error == null || RpcClientUtils.is(CallException.Kind.REFUSED, error))));
        } catch (IOException silent) {
            return false;
        }
    }

    static RestoreStep.Call awaitRequest(long host, GroupRestorePlan plan) {
        return RestoreStep.AWAIT.to(host, new ByteWriter().text(plan.group()).int64(plan.clusterId()));
    }
}
