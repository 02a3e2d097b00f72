package dev.coracle.metrics;

import static dev.coracle.metrics.ClusterStatusJson.array;
import static dev.coracle.metrics.ClusterStatusJson.word;

import dev.coracle.GroupStatus;
import dev.coracle.PlacementDetails;
import dev.coracle.PlacementStatus;
import dev.coracle.internal.management.status.JsonFields;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Formats the status page's grid of groups and hosts as JSON. Unknown numbers are -1. */
final class ReplicaGridJson {
    private ReplicaGridJson() {}

    static JsonFields of(HostClusterHealth health) {
        PlacementStatus placement = health.placement;
        return new JsonFields()
                .with(
                        "hosts",
                        placement == null
                                ? List.of()
                                : array(placement.hosts(), host -> host(host, placement.details())))
                .with("groups", array(health.groups, group -> group(group, health)));
    }

    private static JsonFields host(PlacementStatus.Host host, PlacementDetails details) {
        PlacementDetails.Room room = details.rooms().get(host.id());
        return new JsonFields()
                .with("id", Long.toString(host.id()))
                .with("zone", host.zone())
                .with("zoneAtRisk", details.zonesAtRisk().containsKey(host.zone()))
                .with("problem", host.problem())
                .with("heapBytes", room == null ? -1 : room.heapBytes())
                .with("usedHeapBytes", room == null ? -1 : room.usedHeapBytes());
    }

    private static JsonFields group(GroupHealth group, HostClusterHealth health) {
        ClusterHealth.Condition condition = health.condition(group);
        PlacementDetails details = health.placement == null ? null : health.placement.details();
        PlacementDetails.Size size = details == null ? null : details.sizes().get(group.name);
        GroupStatus running = group.best != null && group.best.state() == GroupStatus.State.RUNNING ? group.best : null;
        JsonFields replicas = new JsonFields();
        group.replicas.forEach((host, state) -> replicas.with(host.toString(), word(state)));
        return new JsonFields()
                .with("name", group.name)
                .with("severity", word(condition.severity()))
                .with("condition", condition.text())
                .with("notes", group.notes())
                .with("replicas", replicas)
                .with("bytes", size == null ? -1 : size.bytes())
                .with("timers", running == null ? -1 : running.timers())
                .with("keys", running == null ? -1 : running.keys())
                .with("move", group.move == null ? null : GroupStatusJson.move(group.move))
                .with(
                        "progress",
                        progress(details == null ? null : details.progress().get(group.name)));
    }

    private static @Nullable JsonFields progress(PlacementDetails.@Nullable Progress progress) {
        return progress == null
                ? null
                : new JsonFields()
                        .with("bytes", progress.bytes())
                        .with("seconds", progress.age().toSeconds())
                        .with("lastFailure", progress.lastFailure());
    }
}
