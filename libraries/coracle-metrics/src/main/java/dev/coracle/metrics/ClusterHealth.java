package dev.coracle.metrics;

import static dev.coracle.metrics.LoadAndEventHistory.name;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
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
        List<MemberReport> starting =
                reports.stream().filter(ClusterHealth::isStarting).toList();
        this.problems = Warnings.join(Stream.of(
                starting.stream()
                        .map(report -> name(report.member()) + " is starting")
                        .toList(),
                Warnings.from(MemberReport.problems(reports))
                        .filter(problem -> problem.reason() != Reason.REPLICA_AWAITS_VOTE
                                && starting.stream().noneMatch(report -> isAbout(report, problem.text())))));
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
                    problemsOfMembers());
        }
        if (leader == null) {
            return critical("No leader", "Writes wait for an election.");
        }
        if (condition(leader).severity() == StatusSeverity.CRITICAL) {
            return critical(
                    leader.isRunning() ? "The leader is failing" : "This member cannot reach the leader",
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
        if (isSilent(report) && !isStarting(report)) {
            return new Condition(
                    StatusSeverity.CRITICAL,
                    !report.isRunning() ? "No answer" : ofHosts ? "Partly cut off" : "Cut off from the leader",
                    false);
        }
        if (!report.isAnswered() && !isStarting(report)) {
            return new Condition(StatusSeverity.WARNING, "Running, but reports no status", true);
        }
        Warnings warnings = Warnings.from(report.warnings());
        if (warnings.hangs()) {
            return new Condition(StatusSeverity.CRITICAL, "Hangs", false);
        }
        if (warnings.has(Reason.DISK_FULL)) {
            return new Condition(StatusSeverity.CRITICAL, "Disk full", false);
        }
        if (isStarting(report)) {
            return new Condition(StatusSeverity.WARNING, "Starting", false);
        }
        if (leader == null || report.leader() != leader.member().id()) {
            String ofHost = reachesMajority() ? "Cannot change groups" : "Running, without a majority of the hosts";
            return new Condition(StatusSeverity.WARNING, ofHosts ? ofHost : "Has no leader", false);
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
     * that it does not hear from the member, although the member has had time to connect.
     */
    boolean isSilent(MemberReport report) {
        return !report.isRunning()
                || (leader != null
                        && !isStarting(report)
                        && (report.leader() == 0 || report.leaderFor().toSeconds() > 0)
                        && leader.vitals()
                                .silentPeers()
                                .contains(report.member().id()));
    }

    /** Returns the problems of the individual members, beginning with those that do not answer. */
    Warnings problemsOfMembers() {
        return Warnings.join(reports.stream()
                .sorted(Comparator.comparing(MemberReport::isRunning))
                .map(this::problemsOf));
    }

    private Warnings problemsOf(MemberReport report) {
        return problems.filter(problem -> isAbout(report, problem.text()));
    }

    private static boolean isAbout(MemberReport report, String problem) {
        String name = name(report.member());
        return problem.startsWith(name + " ") || problem.startsWith(name + ":");
    }

    static boolean isStarting(MemberReport report) {
        return PhraseMatcher.isStarting(report.isAnswered() ? report.unreadyReason() : report.silence());
    }

    /** Replaces "member" with "host" where it is the subject of a warning. The rest may be the application's text. */
    static String namingHost(String warning) {
        return warning.replaceFirst("^member (?=\\d)", "host ")
                .replaceFirst("^(host \\d+: (its replica of \\S+ warns: )?)member (?=\\d)", "$1host ");
    }
}
