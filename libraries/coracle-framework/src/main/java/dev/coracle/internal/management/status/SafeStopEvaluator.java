package dev.coracle.internal.management.status;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.StopCheck;
import dev.coracle.internal.foundation.base.MemberIds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides from all members' reports whether a member or a host can be stopped safely. */
public final class SafeStopEvaluator {
    private final long id;
    private final List<Long> voters;
    private final int intendedVoters;
    private final List<String> restartRefusals = new ArrayList<>();
    private final List<String> lossRefusals = new ArrayList<>();
    private final List<String> remarks = new ArrayList<>();

    /** Judges the cluster of the reporting members, which messages call by the given name. */
    public SafeStopEvaluator(long id, List<MemberReport> reports, String name) {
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
            restartRefusals.add("no member has reported its status: "
                    + reports.stream().map(MemberReport::silence).distinct().collect(Collectors.joining("; ")));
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

    /** Returns the cluster's voters. */
    public List<Long> voters() {
        return voters;
    }

    /** Returns the number of the cluster's voters, including learners that await their promotion. */
    public int intendedVoters() {
        return intendedVoters;
    }

    /** Adds a reason against stopping the member. */
    public void refuse(String reason) {
        restartRefusals.add(reason);
    }

    /** Judges one more group in which the member takes part. */
    public void judge(String name, Map<Long, ReplicaReport> replicas, List<Long> presumedVoters, int intended) {
        QuorumAnalysis quorum = new QuorumAnalysis(name, replicas, presumedVoters);
        String exemption = quorum.exemption(id, intended);
        if (exemption == null) {
            Optional.ofNullable(quorum.restartRefusal(id)).ifPresent(restartRefusals::add);
        } else {
            remarks.add(exemption);
            Optional.ofNullable(quorum.lossRefusal(id)).ifPresent(lossRefusals::add);
        }
    }

    public StopCheck result() {
        return new StopCheck(
                restartRefusals,
                Stream.concat(restartRefusals.stream(), lossRefusals.stream()).toList(),
                remarks);
    }
}
