package dev.coracle.internal.management.status;

import dev.coracle.GroupCounts;
import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.node.Vitals;
import dev.coracle.node.text.PhraseMatcher;
import dev.coracle.node.text.Reason;
import dev.coracle.node.text.Warnings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Describes a cluster's problems for operators, based on the members' reports. */
public final class ClusterProblemReporter {
    /** The number of entries by which a healthy member may lag. */
    private static final long MAX_HEALTHY_LAG = 1_000;

    /**
     * The free disk space below which a problem is reported, since the disk may fill up before an operator can react.
     */
    private static final long MIN_FREE_BYTES = 1L << 30;

    private static final String UNSERVED = "groups without a leader, whose requests fail: ";

    private final List<MemberReport> reports;
    private final List<Warnings.Warning> found = new ArrayList<>();

    private ClusterProblemReporter(List<MemberReport> reports) {
        this.reports = reports;
    }

    /** Returns the cluster's problems, most severe first, or an empty list if it is healthy. */
    public static List<String> of(List<MemberReport> reports) {
        ClusterProblemReporter problems = new ClusterProblemReporter(reports);
        if (!problems.maybeReportOutageOfHosts()) {
            problems.checkLeader();
            problems.checkGroups();
        }
        problems.checkReachability();
        problems.checkMembers();
        return new Warnings(problems.found.stream().distinct().toList());
    }

    private void add(String problem) {
        found.add(new Warnings.Warning(Reason.NONE, problem));
    }

    private static Vitals leaderVitals(List<MemberReport> reports) {
        return reports.stream()
                .filter(report -> report.leader() == report.member().id())
                .max(Comparator.comparingLong(MemberReport::term))
                .map(MemberReport::vitals)
                .orElse(Vitals.UNKNOWN);
    }

    /**
     * Adds a problem to the list if the hosts' root group has no leader, although some hosted groups still serve
     * requests. Returns whether the problem was added. Only the voters' reports are considered, because a learner keeps
     * reporting a leader that is gone.
     */
    private boolean maybeReportOutageOfHosts() {
        int groups = reports.stream()
                .mapToInt(report -> report.groups().groups())
                .max()
                .orElse(0);
        int serving = Math.min(
                groups,
                reports.stream()
                        .mapToInt(report ->
                                report.groups().leading() - report.groups().stalled())
                        .sum());
        if (serving <= 0 || reports.stream().anyMatch(report -> isVoter(report) && report.leader() != 0)) {
            return false;
        }
        add("the hosts have no leader, which needs a majority of them, but " + serving + " of " + groups
                + " groups serve: their commands, queries and backups work");
        add(
                "until the hosts have a leader, no host can join or be removed, and no group can be created, deleted, moved, recovered or restored");
        if (serving < groups) {
            add(UNSERVED + (groups - serving));
        }
        return true;
    }

    private void checkLeader() {
        Map<Long, String> followers = new TreeMap<>(reports.stream()
                .filter(report -> report.leader() != 0)
                .collect(Collectors.groupingBy(
                        MemberReport::leader,
                        Collectors.mapping(
                                report -> MemberIds.nameOf(report.member().id()), Collectors.joining(", ")))));
        if (reports.stream().noneMatch(MemberReport::isAnswered)) {
            add("no member has reported its status, so it is unknown whether the cluster works");
        } else if (followers.isEmpty()) {
            add("no member knows a leader, and nothing can be written: a majority of the voters must run and reach"
                    + " each other");
        } else if (followers.size() > 1) {
            followers.forEach((leader, names) -> found.add(new Warnings.Warning(
                    Reason.DISPUTED_LEADER, MemberIds.nameOf(leader) + Reason.DISPUTED_LEADER.words() + names)));
        }
    }

    private void checkGroups() {
        int unserved = GroupCounts.unserved(reports);
        if (unserved > 0) {
            add(UNSERVED + unserved);
        }
    }

    private void checkReachability() {
        long voters = reports.stream().filter(ClusterProblemReporter::isVoter).count();
        long unreachable = 0;
        for (MemberReport report : reports) {
            if (!report.isAnswered()) {
                add(MemberIds.nameOf(report.member().id()) + " does not answer: " + report.silence());
                unreachable += isVoter(report) && !report.isRunning() ? 1 : 0;
            } else if (leaderVitals(reports)
                    .silentPeers()
                    .contains(report.member().id())) {
                add(MemberIds.nameOf(report.member().id())
                        + (isConnecting(report)
                                ? " has not reached the leader yet"
                                : " runs, but its replies do not reach the leader: check the network between them"));
                unreachable += isVoter(report) ? 1 : 0;
            }
        }
        if (unreachable > 0 && voters - unreachable - 1 <= voters / 2 && voters - unreachable > voters / 2) {
            add("the cluster cannot tolerate another failure: start the unreachable voters, or replace them");
        }
    }

    /** Returns whether the leader may not have heard from a member only because that member has just returned. */
    private static boolean isConnecting(MemberReport report) {
        return PhraseMatcher.isStarting(report.unreadyReason())
                || (report.leader() != 0 && report.leaderFor().toSeconds() == 0);
    }

    private static boolean isVoter(MemberReport report) {
        return report.member().role() != Member.Role.LEARNER;
    }

    private void checkMembers() {
        long commit = reports.stream().mapToLong(MemberReport::commit).max().orElse(0);
        for (MemberReport report : reports) {
            if (!report.isAnswered()) {
                continue;
            }
            String name = MemberIds.nameOf(report.member().id());
            if (commit - report.applied() > MAX_HEALTHY_LAG) {
                add(name + " is " + (commit - report.applied()) + " entries behind");
            }
            if (report.usableBytes() >= 0 && report.usableBytes() < MIN_FREE_BYTES) {
                add(name + " has only " + (report.usableBytes() >> 20) + " MiB left on its disk");
            }
            found.addAll(Warnings.from(report.warnings())
                    .reword(warning -> name + ": " + warning)
                    .entries());
        }
    }
}
