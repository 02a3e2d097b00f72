package dev.coracle.internal.status;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.StopCheck;
import dev.coracle.internal.base.MemberIds;
import dev.coracle.internal.hosts.status.HostStatusRpc;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/** Decides from all members' reports whether a member or a host can be stopped safely. */
public final class SafeStopEvaluator {
    private final long id;
    private final List<Long> voters;
    private final int intendedVoters;
    private final List<String> restartRefusals = new ArrayList<>();
    private final List<String> lossRefusals = new ArrayList<>();
    private final List<String> remarks = new ArrayList<>();

    private SafeStopEvaluator(long id, List<MemberReport> reports, String name) {
        this.id = id;
        voters = reports.stream()
                .filter(report -> report.member().role() != Member.Role.LEARNER)
                .map(report -> report.member().id())
                .toList();
        intendedVoters =
                (int) reports.stream().filter(report -> !staysLearner(report)).count();
        List<Long> members =
                reports.stream().map(report -> report.member().id()).toList();
        Map<Long, ReplicaReport> answers = MemberIds.byId();
        reports.stream()
                .filter(MemberReport::isAnswered)
                .forEach(report -> answers.put(report.member().id(), ReplicaReport.of(report, voters)));
        if (!members.contains(id)) {
            restartRefusals.add(MemberIds.nameOf(id) + " is not in the cluster; the members are "
                    + members.stream().map(Long::toUnsignedString).toList());
        } else if (answers.isEmpty()) {
            restartRefusals.add("no member has reported its status");
        } else {
            judge(name, answers, voters, intendedVoters);
        }
    }

    private static boolean staysLearner(MemberReport report) {
        return report.member().role() == Member.Role.LEARNER
                && report.isAnswered()
                && report.unreadyReason().isEmpty()
                && !WarningClassifier.awaitsVote(report.warnings());
    }

    /** Decides whether a member of a single-group cluster can be stopped. */
    public static StopCheck ofMember(long id, List<MemberReport> reports) {
        return new SafeStopEvaluator(id, reports, "the cluster").result();
    }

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
                    survey.judgeGroups(
                            calls.stream().flatMap(call -> call.join().stream()).toList());
                    return survey.result();
                });
    }

    private void judgeGroups(List<HostStatusRpc.Content> hosts) {
        if (hosts.isEmpty()) {
            restartRefusals.add("no host has reported the status of its groups");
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
            HostStatusRpc.Assigned group =
                    assigned.getOrDefault(name, new HostStatusRpc.Assigned(name, intendedVoters, voters));
            judge("the group \"" + name + "\"", replicas, group.hosts(), Math.min(intendedVoters, group.replicas()));
        });
    }

    private void judge(String name, Map<Long, ReplicaReport> replicas, List<Long> presumedVoters, int intended) {
        QuorumAnalysis quorum = new QuorumAnalysis(name, replicas, presumedVoters);
        String exemption = quorum.exemption(id, intended);
        if (exemption == null) {
            Optional.ofNullable(quorum.restartRefusal(id)).ifPresent(restartRefusals::add);
        } else {
            remarks.add(exemption);
            Optional.ofNullable(quorum.lossRefusal(id)).ifPresent(lossRefusals::add);
        }
    }

    private StopCheck result() {
        return new StopCheck(
                restartRefusals,
                Stream.concat(restartRefusals.stream(), lossRefusals.stream()).toList(),
                remarks);
    }
}
