package dev.coracle.internal.hosts.status;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.StopCheck;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.management.status.ReplicaReport;
import dev.coracle.internal.management.status.SafeStopEvaluator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Decides from the status of all hosts and their groups whether a host can be stopped safely. */
public final class HostStopEvaluator {
    private HostStopEvaluator() {}

    /**
     * Decides whether a host can be stopped, considering all groups. The future never fails.
     *
     * @param ask requests the status of a host's groups; it is called only for hosts that have sent a member report
     */
    public static CompletableFuture<StopCheck> ofHost(
            long id, List<MemberReport> reports, Function<Member, CompletableFuture<HostStatusRpc.Content>> ask) {
        List<CompletableFuture<Optional<HostStatusRpc.Content>>> calls = reports.stream()
                .filter(MemberReport::isAnswered)
                .map(report ->
                        ask.apply(report.member()).thenApply(Optional::of).exceptionally(silent -> Optional.empty()))
                .toList();
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> {
                    SafeStopEvaluator survey = new SafeStopEvaluator(id, reports, "the cluster of hosts");
                    judgeGroups(
                            survey,
                            calls.stream().flatMap(call -> call.join().stream()).toList());
                    return survey.result();
                });
    }

    private static void judgeGroups(SafeStopEvaluator survey, List<HostStatusRpc.Content> hosts) {
        if (hosts.isEmpty()) {
            survey.refuse("no host has reported the status of its groups");
        }
        Map<String, Map<Long, ReplicaReport>> groups = new TreeMap<>();
        Map<String, HostStatusRpc.Assigned> assigned = new TreeMap<>();
        for (HostStatusRpc.Content host : hosts) {
            for (HostStatusRpc.Assigned group : host.assigned()) {
                assigned.put(group.name(), group);
                groups.computeIfAbsent(group.name(), name -> MemberIds.byId());
            }
            for (ReplicaReport replica : host.replicas()) {
                // Skip groups without a cluster ID. The host has declared them, but they have not been created yet.
                if (replica.status().clusterId() != 0) {
                    groups.computeIfAbsent(replica.status().name(), name -> MemberIds.byId())
                            .put(host.id(), replica);
                }
            }
        }
        groups.forEach((name, replicas) -> {
            HostStatusRpc.Assigned group = assigned.getOrDefault(
                    name, new HostStatusRpc.Assigned(name, survey.intendedVoters(), survey.voters()));
            survey.judge(
                    "the group \"" + name + "\"",
                    replicas,
                    group.hosts(),
                    Math.min(survey.intendedVoters(), group.replicas()));
        });
    }
}
