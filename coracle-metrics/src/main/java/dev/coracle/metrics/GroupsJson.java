package dev.coracle.metrics;

import static dev.coracle.metrics.ClusterJson.array;
import static dev.coracle.metrics.ClusterJson.quoted;
import static dev.coracle.metrics.ClusterJson.word;

import dev.coracle.GroupCounts;
import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.MemberReport;
import dev.coracle.PlacementStatus;
import dev.coracle.node.text.Phrase;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Formats and judges the groups on a host's status page. */
final class GroupsJson {
    private static final int WORST = 50;

    private GroupsJson() {}

    static String of(HostStatus host) {
        return "{\"count\":" + host.groups().size()
                + ",\"leading\":" + host.leading()
                + ",\"leaderless\":" + host.leaderless()
                + ",\"stopped\":" + host.stopped()
                + ",\"toleratingNoFailure\":" + host.toleratingNoFailure()
                + ",\"worst\":" + array(host.worst(WORST), GroupsJson::group) + "}";
    }

    static String group(GroupStatus group) {
        return "{\"name\":" + quoted(group.name())
                + ",\"type\":" + quoted(group.type())
                + ",\"state\":" + word(group.state())
                + ",\"leader\":" + quoted(Long.toUnsignedString(group.leader()))
                + ",\"term\":" + quoted(Long.toUnsignedString(group.term()))
                + ",\"commit\":" + group.commit()
                + ",\"applied\":" + group.applied()
                + ",\"voters\":" + array(group.voters(), voter -> quoted(voter.toString()))
                + ",\"toleratedFailures\":" + group.toleratedFailures()
                + ",\"warnings\":" + array(group.warnings(), ClusterJson::quoted)
                + ",\"unreadyReason\":" + quoted(group.unreadyReason())
                + ",\"problem\":" + quoted(group.problem().orElse("")) + "}";
    }

    /** Null as JSON unless some group has a number of replicas. */
    static String placement(@Nullable PlacementStatus status) {
        if (status == null || !isUsed(status)) {
            return "null";
        }
        return "{\"paused\":" + status.paused()
                + ",\"hosts\":" + array(status.hosts(), GroupsJson::host)
                + ",\"moving\":" + array(status.moving(), GroupsJson::move)
                + ",\"planned\":" + status.planned().size() + "}";
    }

    private static boolean isUsed(PlacementStatus status) {
        return !status.planned().isEmpty() || status.groups().stream().anyMatch(group -> group.replicas() > 0);
    }

    /** Leaves out how many failures the hosts survive, if that says nothing about a group on only some of them. */
    static ClusterHealth.Verdict within(@Nullable PlacementStatus status, ClusterHealth.Verdict hosts) {
        return status == null || !isUsed(status)
                ? hosts
                : new ClusterHealth.Verdict(
                        hosts.severity(),
                        hosts.headline().replaceFirst(", survives .*", ""),
                        hosts.detail(),
                        hosts.problems());
    }

    private static String host(PlacementStatus.Host host) {
        return "{\"id\":" + quoted(Long.toString(host.id()))
                + ",\"zone\":" + quoted(host.zone())
                + ",\"replicas\":" + host.replicas()
                + ",\"leaders\":" + host.leaders()
                + ",\"problem\":" + quoted(host.problem()) + "}";
    }

    private static String move(PlacementStatus.Move move) {
        return "{\"group\":" + quoted(move.group())
                + ",\"from\":" + array(move.from(), host -> quoted(host.toString()))
                + ",\"to\":" + quoted(Long.toString(move.to())) + "}";
    }

    static String counts(GroupCounts counts) {
        return counts.isKnown()
                ? "{\"count\":" + counts.groups()
                        + ",\"leading\":" + counts.leading()
                        + ",\"leaderless\":" + counts.leaderless()
                        + ",\"stopped\":" + counts.stopped()
                        + ",\"behind\":" + counts.behind() + "}"
                : "null";
    }

    /** Adds what is wrong with the groups to the verdict on the hosts, which already lists the warnings about their replicas. */
    static ClusterHealth.Verdict judge(ClusterHealth.Verdict hosts, List<MemberReport> reports, HostStatus host) {
        List<String> problems = new ArrayList<>(hosts.problems());
        int unserved = GroupCounts.unserved(reports);
        if (unserved > 0 && hosts.severity() != Severity.CRITICAL) {
            String headline = unserved == 1 ? "A group does not serve" : unserved + " groups do not serve";
            return new ClusterHealth.Verdict(
                    Severity.CRITICAL,
                    headline,
                    "Requests to such a group fail until a replica leads it and works.",
                    problems);
        }
        long atRisk = host.groups().stream()
                .filter(group ->
                        group.toleratedFailures() == 0 && group.voters().size() > 2)
                .count();
        if (atRisk > 0) {
            problems.add("groups that one more failure would stop: " + atRisk);
        }
        // With a stopped replica on any host, its group survives fewer failures than the hosts' headline says.
        boolean weakened = problems.size() > hosts.problems().size()
                || problems.stream().anyMatch(problem -> problem.contains(": " + Phrase.REPLICA.words()));
        return weakened && hosts.severity() != Severity.CRITICAL
                ? new ClusterHealth.Verdict(Severity.WARNING, "Groups need attention", hosts.detail(), problems)
                : new ClusterHealth.Verdict(hosts.severity(), hosts.headline(), hosts.detail(), problems);
    }
}
