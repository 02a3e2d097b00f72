package dev.coracle.metrics;

import static dev.coracle.metrics.ClusterJson.array;
import static dev.coracle.metrics.ClusterJson.quoted;
import static dev.coracle.metrics.ClusterJson.word;

import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.Member;
import java.util.ArrayList;
import java.util.List;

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
                + ",\"problem\":" + quoted(group.problem().orElse("")) + "}";
    }

    /** Adds what is wrong with the groups to the verdict on the hosts, which already lists stopped replicas. */
    static ClusterHealth.Verdict judge(ClusterHealth.Verdict hosts, HostStatus host) {
        List<String> problems = new ArrayList<>(hosts.problems());
        // A learner may have no replicas, and then reports them as starting.
        boolean votes = host.hosts().stream()
                .anyMatch(member -> member.id() == host.id() && member.role() != Member.Role.LEARNER);
        if (votes && host.leaderless() > 0) {
            problems.add("groups without a leader: " + host.leaderless());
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
                || problems.stream().anyMatch(problem -> problem.contains(": its replica of "));
        return weakened && hosts.severity() != Severity.CRITICAL
                ? new ClusterHealth.Verdict(Severity.WARNING, "Groups need attention", hosts.detail(), problems)
                : new ClusterHealth.Verdict(hosts.severity(), hosts.headline(), hosts.detail(), problems);
    }
}
