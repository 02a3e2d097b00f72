package dev.coracle.metrics;

import static dev.coracle.metrics.LoadAndEventHistory.name;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Assesses the health of a cluster and of each member, from the reports that one member has collected. */
final class ClusterHealth {
    record Verdict(StatusSeverity severity, String headline, String detail, List<String> problems) {}

    /**
     * The condition of one member or group, as shown on the status page.
     *
     * @param works whether the member or group is able to do its work
     */
    record Condition(StatusSeverity severity, String text, boolean works) {}

    private final List<MemberReport> reports;
    private final Warnings problems;
    private final @Nullable MemberReport leader;

    private final boolean ofHosts;

    ClusterHealth(List<MemberReport> reports) {
        this(reports, false);
    }

    ClusterHealth(List<MemberReport> reports, boolean ofHosts) {
        this.ofHosts = ofHosts;
        this.reports = reports;
        // Ignore warnings about replicas that are waiting to be promoted to voter, because every replica move goes
        // through that state. GroupHealth decides whether such a replica is a real problem.
        this.problems = Warnings.from(MemberReport.problems(reports))
                .filter(problem -> problem.reason() != Reason.REPLICA_AWAITS_VOTE);
        this.leader = findLeader(reports);
    }

    /**
     * Returns the report of the current leader, which is the leader named by the report with the highest term. Returns
     * null if no report names a leader, or if the named member itself says that it is not the leader.
     */
    private static @Nullable MemberReport findLeader(List<MemberReport> reports) {
        long id = reports.stream()
                .filter(report -> report.leader() != 0)
                .max(Comparator.comparingLong(MemberReport::term))
                .map(MemberReport::leader)
                .orElse(0L);
        return reports.stream()
                .filter(report -> report.member().id() == id && (!report.isAnswered() || report.leader() == id))
                .findFirst()
                .orElse(null);
    }

    Verdict verdict() {
        int voters = countVoters(report -> true);
        int majority = voters / 2 + 1;
        int running = countVoters(MemberReport::isRunning);
        if (!reachesMajority()) {
            // This member can reach only a minority of the cluster, so it cannot judge the cluster as a whole. List
            // only the problems that the reachable members report about themselves.
            return new Verdict(
                    StatusSeverity.CRITICAL,
                    "Majority unreachable",
                    "This member reaches " + running + " of " + voters + " voters. Either the others are down and"
                            + " nothing can be written, or it is cut off from them.",
                    reports.stream()
                            .flatMap(report -> problemsOf(report).stream())
                            .toList());
        }
        if (leader == null) {
            return critical("No leader", "Writes wait for an election.");
        }
        if (condition(leader).severity() == StatusSeverity.CRITICAL) {
            return critical(
                    leader.isRunning() ? "The leader is failing" : "The leader is unreachable",
                    "Writes may fail until " + name(leader.member())
                            + " recovers or another member becomes the leader.");
        }
        int working = countVoters(report -> condition(report).works());
        String detail = "The leader is " + name(leader.member()) + ". Working voters: " + working + " of " + voters
                + "; a majority is " + majority + ".";
        if (working < majority) {
            return critical("Too few working voters", detail + " Requests may fail.");
        }
        // Use the leader's own count of tolerable voter failures if it is lower than the count computed here. Only the
        // leader takes joint configurations and slow voters into account.
        int byLeader = leader.vitals().toleratedFailures();
        int spare = byLeader < 0 ? working - majority : Math.min(working - majority, byLeader);
        String survives = survives(spare);
        if (spare < voters - majority) {
            return new Verdict(StatusSeverity.WARNING, "Degraded" + survives, detail, problems);
        }
        return problems.isEmpty()
                        && reports.stream().allMatch(report -> condition(report).severity() == StatusSeverity.OK)
                ? new Verdict(StatusSeverity.OK, "Healthy" + survives, detail, problems)
                : new Verdict(StatusSeverity.WARNING, "Needs attention" + survives, detail, problems);
    }

    boolean reachesMajority() {
        return countVoters(MemberReport::isRunning) > countVoters(report -> true) / 2;
    }

    boolean hasFailedVoter() {
        return countVoters(report -> !condition(report).works()) > 0;
    }

    static String survives(int spare) {
        return ", survives " + (spare == 0 ? "no failure" : spare == 1 ? "one failure" : spare + " failures");
    }

    private Verdict critical(String headline, String detail) {
        return new Verdict(StatusSeverity.CRITICAL, headline, detail, problems);
    }

    private int countVoters(Predicate<MemberReport> test) {
        return (int) reports.stream()
                .filter(report -> role(report) != Member.Role.LEARNER)
                .filter(test)
                .count();
    }

    /**
     * Returns a member's role, using the reports of all members to determine who the leader is. The role in the
     * membership list may be outdated, because the member that collected the reports may not know the newest leader.
     */
    Member.Role role(MemberReport report) {
        if (report.equals(leader)) {
            return Member.Role.LEADER;
        }
        return report.member().role() == Member.Role.LEARNER ? Member.Role.LEARNER : Member.Role.VOTER;
    }

    Condition condition(MemberReport report) {
        if (isSilent(report)) {
            return new Condition(
                    StatusSeverity.CRITICAL,
                    !report.isRunning() ? "No answer" : ofHosts ? "Partly cut off" : "Cut off from the leader",
                    false);
        }
        if (!report.isAnswered()) {
            return new Condition(StatusSeverity.WARNING, "Running, but reports no status", true);
        }
        Warnings warnings = Warnings.from(report.warnings());
        if (warnings.hangs()) {
            return new Condition(StatusSeverity.CRITICAL, "Hangs", false);
        }
        if (warnings.has(Reason.DISK_FULL)) {
            return new Condition(StatusSeverity.CRITICAL, "Disk full", false);
        }
        if (leader == null || report.leader() != leader.member().id()) {
            return new Condition(StatusSeverity.WARNING, ofHosts ? "Cannot change groups" : "Has no leader", false);
        }
        if (!report.unreadyReason().isEmpty()) {
            return new Condition(StatusSeverity.WARNING, "Not ready: " + report.unreadyReason(), false);
        }
        // The leader reports a pending removal, but the problem is the unreachable member's.
        return problemsOf(report).entries().stream()
                        .allMatch(problem ->
                                isGroupWarning(problem.reason()) || problem.reason() == Reason.AUTOMATIC_REMOVAL)
                ? new Condition(StatusSeverity.OK, "Healthy", true)
                : new Condition(StatusSeverity.WARNING, "Needs attention", true);
    }

    /**
     * Returns whether a problem in a host's report is merely a warning about a group that still works, such as a
     * warning about a failing event publisher. The status page shows such a warning on the group, not on the host that
     * happens to lead it.
     */
    private static boolean isGroupWarning(Reason reason) {
        return reason == Reason.REPLICA_WARNS || reason == Reason.MORE_REPLICAS_WARN;
    }

    /**
     * Returns whether a member is unresponsive: either it did not respond to the status request, or the leader reports
     * that it does not hear from the member.
     */
    boolean isSilent(MemberReport report) {
        return !report.isRunning()
                || (leader != null
                        && leader.vitals()
                                .silentPeers()
                                .contains(report.member().id()));
    }

    Warnings problemsOf(MemberReport report) {
        String name = name(report.member());
        return problems.filter(problem ->
                problem.text().startsWith(name + " ") || problem.text().startsWith(name + ":"));
    }
}
