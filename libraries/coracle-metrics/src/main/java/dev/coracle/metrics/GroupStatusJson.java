package dev.coracle.metrics;

import static dev.coracle.metrics.ClusterStatusJson.array;
import static dev.coracle.metrics.ClusterStatusJson.word;

import dev.coracle.GroupCounts;
import dev.coracle.GroupStatus;
import dev.coracle.HostStatus;
import dev.coracle.PlacementStatus;
import dev.coracle.internal.management.status.JsonFields;
import org.jspecify.annotations.Nullable;

/** Formats the status of a host's groups, and of replica moves between hosts, as JSON for the status page. */
final class GroupStatusJson {
    private static final int WORST = 50;

    private GroupStatusJson() {}

    static JsonFields of(HostStatus host) {
        return new JsonFields()
                .with("count", host.groups().size())
                .with("leading", host.leading())
                .with("leaderless", host.leaderless())
                .with("stopped", host.stopped())
                .with("toleratingNoFailure", host.toleratingNoFailure())
                .with("worst", array(host.worst(WORST), GroupStatusJson::group));
    }

    static JsonFields group(GroupStatus group) {
        return new JsonFields()
                .with("name", group.name())
                .with("type", group.type())
                .with("state", word(group.state()))
                .with("leader", Long.toUnsignedString(group.leader()))
                .with("term", Long.toUnsignedString(group.term()))
                .with("commit", group.commit())
                .with("applied", group.applied())
                .with("voters", array(group.voters(), Object::toString))
                .with("toleratedFailures", group.toleratedFailures())
                .with("warnings", group.warnings())
                .with("unreadyReason", group.unreadyReason())
                .with("problem", group.problem().orElse(""));
    }

    /**
     * Formats the assignment of replicas to hosts as JSON. Returns null if the assignment is unknown, or if every group
     * runs on all hosts.
     */
    static @Nullable JsonFields placement(@Nullable PlacementStatus status) {
        if (status == null || !isUsed(status)) {
            return null;
        }
        return new JsonFields()
                .with("paused", status.paused())
                .with("hosts", array(status.hosts(), GroupStatusJson::host))
                .with("moving", array(status.moving(), GroupStatusJson::move))
                .with("planned", status.planned().size());
    }

    static boolean isUsed(@Nullable PlacementStatus status) {
        return status != null
                && (!status.planned().isEmpty() || status.groups().stream().anyMatch(group -> group.replicas() > 0));
    }

    private static JsonFields host(PlacementStatus.Host host) {
        return new JsonFields()
                .with("id", Long.toString(host.id()))
                .with("zone", host.zone())
                .with("replicas", host.replicas())
                .with("leaders", host.leaders())
                .with("problem", host.problem());
    }

    static JsonFields move(PlacementStatus.Move move) {
        return new JsonFields()
                .with("group", move.group())
                .with("from", array(move.from(), Object::toString))
                .with("to", Long.toString(move.to()));
    }

    static @Nullable JsonFields counts(GroupCounts counts) {
        return counts.isKnown()
                ? new JsonFields()
                        .with("count", counts.groups())
                        .with("leading", counts.leading())
                        .with("leaderless", counts.leaderless())
                        .with("stopped", counts.stopped())
                        .with("behind", counts.behind())
                : null;
    }
}
