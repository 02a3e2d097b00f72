package dev.coracle.internal.status;

import dev.coracle.Member;
import dev.coracle.MemberReport;
import dev.coracle.internal.base.Ids;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** What is wrong with a cluster, in words, by the reports of its members. */
public final class ClusterProblems {
    /** How many entries a member may be behind that works as it should. */
    private static final long USUAL_LAG = 1_000;

    /** With less room a disk is full before somebody has found more. */
    private static final long MIN_ROOM_BYTES = 1L << 30;

    private final List<MemberReport> reports;
    private final List<String> found = new ArrayList<>();

    private ClusterProblems(List<MemberReport> reports) {
        this.reports = reports;
    }

    /** The problems, the worst first; empty if all is well. */
    public static List<String> of(List<MemberReport> reports) {
        ClusterProblems problems = new ClusterProblems(reports);
        problems.findLeader();
        problems.findSilent();
        problems.findSlow();
        return List.copyOf(problems.found);
    }

    private void findLeader() {
        Map<Long, String> followers = new TreeMap<>(reports.stream()
                .filter(report -> report.leader() != 0)
                .collect(Collectors.groupingBy(
                        MemberReport::leader,
                        Collectors.mapping(report -> Ids.nameOf(report.member().id()), Collectors.joining(", ")))));
        if (followers.isEmpty()) {
            found.add(
                    "no member knows a leader, and nothing can be written: a majority of the voters must run and reach"
                            + " each other");
        } else if (followers.size() > 1) {
            followers.forEach((leader, names) -> found.add("for " + names + " " + Ids.nameOf(leader) + " leads"));
        }
    }

    private void findSilent() {
        long voters = reports.stream().filter(ClusterProblems::votes).count();
        long silent = 0;
        for (MemberReport report : reports) {
            if (!report.isAnswered()) {
                found.add(Ids.nameOf(report.member().id()) + " does not answer: " + report.silence());
                silent += votes(report) ? 1 : 0;
            }
        }
        if (silent > 0 && voters - silent - 1 <= voters / 2 && voters - silent > voters / 2) {
            found.add("no other voter may fail now: start those that do not answer, or replace them");
        }
    }

    private static boolean votes(MemberReport report) {
        return report.member().role() != Member.Role.LEARNER;
    }

    private void findSlow() {
        long commit = reports.stream().mapToLong(MemberReport::commit).max().orElse(0);
        for (MemberReport report : reports) {
            if (!report.isAnswered()) {
                continue;
            }
            String name = Ids.nameOf(report.member().id());
            if (commit - report.applied() > USUAL_LAG) {
                found.add(name + " is " + (commit - report.applied()) + " entries behind");
            }
            if (report.usableBytes() >= 0 && report.usableBytes() < MIN_ROOM_BYTES) {
                found.add(name + " has only " + (report.usableBytes() >> 20) + " MiB left on its disk");
            }
            report.warnings().forEach(warning -> found.add(name + ": " + warning));
        }
    }
}
