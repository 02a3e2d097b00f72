package dev.coracle.metrics;

import static dev.coracle.metrics.ClusterStatusJson.array;
import static dev.coracle.metrics.ClusterStatusJson.quoted;
import static dev.coracle.metrics.ClusterStatusJson.word;

import dev.coracle.GroupCounts;
import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.PlacementStatus;
import org.jspecify.annotations.Nullable;

/** Formats the status of a host's groups, and of replica moves between hosts, as JSON for the status page. */
final class GroupStatusJson {
    private static final int WORST = 50;

    private GroupStatusJson() {}

    static String of(HostStatus host) {
        return "{\"count\":" + host.groups().size()
                + ",\"leading\":" + host.leading()
                + ",\"leaderless\":" + host.leaderless()
                + ",\"stopped\":" + host.stopped()
                + ",\"toleratingNoFailure\":" + host.toleratingNoFailure()
                + ",\"worst\":" + array(host.worst(WORST), GroupStatusJson::group) + "}";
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
                + ",\"warnings\":" + array(group.warnings(), ClusterStatusJson::quoted)
                + ",\"unreadyReason\":" + quoted(group.unreadyReason())
                + ",\"problem\":" + quoted(group.problem().orElse("")) + "}";
    }

    /**
     * Formats the assignment of replicas to hosts as JSON. Returns the JSON literal {@code null} if the assignment is
     * unknown, or if every group runs on all hosts.
     */
    static String placement(@Nullable PlacementStatus status) {
        if (status == null || !isUsed(status)) {
            return "null";
        }
        return "{\"paused\":" + status.paused()
                + ",\"hosts\":" + array(status.hosts(), GroupStatusJson::host)
                + ",\"moving\":" + array(status.moving(), GroupStatusJson::move)
                + ",\"planned\":" + status.planned().size() + "}";
    }

    static boolean isUsed(@Nullable PlacementStatus status) {
        return status != null
                && (!status.planned().isEmpty() || status.groups().stream().anyMatch(group -> group.replicas() > 0));
    }

    private static String host(PlacementStatus.Host host) {
        return "{\"id\":" + quoted(Long.toString(host.id()))
                + ",\"zone\":" + quoted(host.zone())
                + ",\"replicas\":" + host.replicas()
                + ",\"leaders\":" + host.leaders()
                + ",\"problem\":" + quoted(host.problem()) + "}";
    }

    static String move(PlacementStatus.Move move) {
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
}
