package dev.coracle.metrics;

import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.MemberReport;
import dev.coracle.PlacementStatus;
import dev.coracle.node.text.Reason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Assesses the health of a cluster of hosts from the health of all its groups. A group can keep serving even if most
 * hosts are down. A majority of all hosts is needed only to create, delete or move groups.
 */
final class HostClusterHealth {
    final HostStatus own;
    final @Nullable PlacementStatus placement;
    final List<GroupHealth> groups = new ArrayList<>();

    /**
     * Assesses the health of all groups from the hosts' status reports.
     *
     * @param names the names of all groups
     * @param all the statuses of the hosts that responded
     * @param placement the assignment of replicas to hosts, or null if the request for it did not complete in time
     */
    HostClusterHealth(Set<String> names, HostStatus own, List<HostStatus> all, @Nullable PlacementStatus placement) {
        this.own = own;
        this.placement = placement;
        Map<String, Map<Long, GroupStatus>> answers = new HashMap<>();
        Set<Long> answering = new HashSet<>();
        for (HostStatus host : all) {
            answering.add(host.id());
            host.groups()
                    .forEach(group -> answers.computeIfAbsent(group.name(), name -> new TreeMap<>())
                            .put(host.id(), group));
        }
        Map<String, PlacementStatus.Group> placed = new HashMap<>();
        Map<String, PlacementStatus.Move> moves = new HashMap<>();
        if (placement != null) {
            placement.groups().forEach(group -> placed.put(group.name(), group));
            placement.moving().forEach(move -> moves.put(move.group(), move));
        }
        for (String name : new TreeSet<>(names)) {
            groups.add(new GroupHealth(
                    name, answers.getOrDefault(name, Map.of()), answering, placed.get(name), moves.get(name)));
        }
    }

    ClusterHealth.Condition condition(GroupHealth group) {
        return group.condition(own.hosts().size() == 1);
    }

    ClusterHealth.Verdict verdict(List<MemberReport> reports) {
        ClusterHealth hosts = new ClusterHealth(reports, true);
        List<String> problems = problems(reports, hosts);
        long down = count(group -> condition(group).severity() == StatusSeverity.CRITICAL);
        String detail = "Serving groups: " + count(group -> condition(group).works()) + " of " + groups.size()
                + ". Answering hosts: "
                + reports.stream().filter(MemberReport::isRunning).count() + " of " + reports.size() + ".";
        boolean seesAll = reports.stream().allMatch(MemberReport::isRunning);
        String view = "as seen by host " + own.id();
        if (!seesAll) {
            detail += " This is the cluster " + view + ". If only a link is broken, other hosts' pages differ.";
        }
        if (down > 0) {
            return new ClusterHealth.Verdict(
                    StatusSeverity.CRITICAL,
                    (down == 1 ? "A group is" : down + " groups are") + " unavailable" + (seesAll ? "" : ", " + view),
                    detail,
                    problems);
        }
        int spare = groups.stream()
                .filter(GroupHealth::exists)
                .mapToInt(GroupHealth::spare)
                .min()
                .orElse(0);
        if (spare > 0) {
            detail += " Every group can lose " + (spare == 1 ? "one" : String.valueOf(spare)) + " of its hosts.";
        }
        String survives = groups.isEmpty() || GroupStatusJson.isUsed(placement) ? "" : ClusterHealth.survives(spare);
        if (hosts.hasFailedVoter()) {
            return new ClusterHealth.Verdict(StatusSeverity.WARNING, "Degraded" + survives, detail, problems);
        }
        if (count(group -> condition(group).severity() != StatusSeverity.OK) > 0) {
            return new ClusterHealth.Verdict(StatusSeverity.WARNING, "Groups need attention", detail, problems);
        }
        return problems.isEmpty()
                        && reports.stream()
                                .allMatch(report -> hosts.condition(report).severity() == StatusSeverity.OK)
                ? new ClusterHealth.Verdict(StatusSeverity.OK, "Healthy" + survives, detail, problems)
                : new ClusterHealth.Verdict(StatusSeverity.WARNING, "Needs attention" + survives, detail, problems);
    }

    private List<String> problems(List<MemberReport> reports, ClusterHealth hosts) {
        List<String> problems = new ArrayList<>(hosts.problemsOfMembers()
                .filter(problem -> problem.reason() != Reason.DISPUTED_LEADER
                        && (hosts.reachesMajority() || problem.reason() != Reason.GROUPS_SERVE_ALONE))
                .reword(ClusterHealth::namingHost));
        int afterSilent =
                (int) reports.stream().filter(report -> !report.isRunning()).count();
        long atRisk = count(GroupHealth::isAtRisk);
        if (atRisk > 0) {
            problems.add(afterSilent, "groups that one more failure would stop: " + atRisk);
        }
        if (!hosts.reachesMajority()) {
            problems.add(
                    afterSilent,
                    "this host cannot reach a majority of the hosts. Unless it is cut off itself, no group can"
                            + " be created, deleted or moved, and no host can join");
        }
        if (placement != null) {
            for (String warning : placement.details().warnings()) {
                if (problems.stream().noneMatch(problem -> problem.contains(warning))) {
                    problems.add(warning);
                }
            }
        }
        return problems;
    }

    private long count(Predicate<GroupHealth> test) {
        return groups.stream().filter(test).count();
    }
}
