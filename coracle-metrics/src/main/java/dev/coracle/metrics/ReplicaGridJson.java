package dev.coracle.metrics;

import static dev.coracle.metrics.ClusterStatusJson.array;
import static dev.coracle.metrics.ClusterStatusJson.quoted;
import static dev.coracle.metrics.ClusterStatusJson.word;

import dev.coracle.GroupStatus;
import dev.coracle.PlacementDetails;
import dev.coracle.PlacementStatus;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats the status page's grid of groups and hosts as JSON. Unknown numbers are -1. */
final class ReplicaGridJson {
    private ReplicaGridJson() {}

    static String of(HostClusterHealth health) {
        PlacementStatus placement = health.placement;
        return "{\"hosts\":"
                + (placement == null ? "[]" : array(placement.hosts(), host -> host(host, placement.details())))
                + ",\"groups\":" + array(health.groups, group -> group(group, health)) + "}";
    }

    private static String host(PlacementStatus.Host host, PlacementDetails details) {
        PlacementDetails.Room room = details.rooms().get(host.id());
        return "{\"id\":" + quoted(Long.toString(host.id()))
                + ",\"zone\":" + quoted(host.zone())
                + ",\"zoneAtRisk\":" + details.zonesAtRisk().containsKey(host.zone())
                + ",\"problem\":" + quoted(host.problem())
                + ",\"heapBytes\":" + (room == null ? -1 : room.heapBytes())
                + ",\"usedHeapBytes\":" + (room == null ? -1 : room.usedHeapBytes()) + "}";
    }

    private static String group(GroupHealth group, HostClusterHealth health) {
        ClusterHealth.Condition condition = health.condition(group);
        PlacementDetails details = health.placement == null ? null : health.placement.details();
        PlacementDetails.Size size = details == null ? null : details.sizes().get(group.name);
        GroupStatus running = group.best != null && group.best.state() == GroupStatus.State.RUNNING ? group.best : null;
        String replicas = group.replicas.entrySet().stream()
                .map(replica -> quoted(replica.getKey().toString()) + ":" + word(replica.getValue()))
                .collect(Collectors.joining(",", "{", "}"));
        return "{\"name\":" + quoted(group.name)
                + ",\"severity\":" + word(condition.severity())
                + ",\"condition\":" + quoted(condition.text())
                + ",\"notes\":" + array(group.notes(), ClusterStatusJson::quoted)
                + ",\"replicas\":" + replicas
                + ",\"bytes\":" + (size == null ? -1 : size.bytes())
                + ",\"timers\":" + (running == null ? -1 : running.timers())
                + ",\"keys\":" + (running == null ? -1 : running.keys())
                + ",\"move\":" + (group.move == null ? "null" : GroupStatusJson.move(group.move))
                + ",\"progress\":"
                + progress(details == null ? null : details.progress().get(group.name)) + "}";
    }

    private static String progress(PlacementDetails.@Nullable Progress progress) {
        return progress == null
                ? "null"
                : "{\"bytes\":" + progress.bytes()
                        + ",\"seconds\":" + progress.age().toSeconds()
                        + ",\"lastFailure\":" + quoted(progress.lastFailure()) + "}";
    }
}
