package dev.coracle.commands;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.coracle.PlacementDetails;
import dev.coracle.PlacementStatus;
import dev.coracle.node.text.TerminalText;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats a {@link PlacementStatus}, as tables or as JSON. */
final class PlacementStatusFormatter {
    private static final int MAX_LISTED = 50;

    private PlacementStatusFormatter() {}

    static List<String> lines(PlacementStatus status) {
        PlacementDetails details = status.details();
        List<List<String>> hosts = new ArrayList<>(
                List.of(List.of("HOST", "ZONE", "REPLICAS", "LEADING", "HEAP", "FREE DISK", "TAKES REPLICAS")));
        for (PlacementStatus.Host host : status.hosts()) {
            PlacementDetails.Room room = details.rooms().get(host.id());
            hosts.add(List.of(
                    String.valueOf(host.id()),
                    host.zone().isEmpty() ? "-" : host.zone(),
                    String.valueOf(host.replicas()),
                    String.valueOf(host.leaders()),
                    room == null || room.heapBytes() == 0
                            ? "-"
                            : ClusterStatusFormatter.bytes(room.usedHeapBytes()) + " of "
                                    + ClusterStatusFormatter.bytes(room.heapBytes()),
                    room == null || room.freeDiskBytes() < 0 ? "-" : ClusterStatusFormatter.bytes(room.freeDiskBytes()),
                    host.problem().isEmpty() ? "yes" : "no: " + host.problem()));
        }
        List<String> lines = new ArrayList<>(ClusterStatusFormatter.align(hosts));
        lines.add("");
        lines.add("moves: " + status.moving().size() + " in progress, "
                + status.planned().size() + " planned" + (status.paused() ? ", paused" : ""));
        List<List<String>> moves = new ArrayList<>(
                List.of(List.of("GROUP", "FROM", "TO", "STATE", "SIZE", "RECEIVED", "AGE", "LAST FAILURE")));
        status.moving()
                .forEach(move -> moves.add(
                        row(move, "under way", details, details.progress().get(move.group()))));
        status.planned().stream().limit(MAX_LISTED).forEach(move -> moves.add(row(move, "planned", details, null)));
        if (moves.size() > 1) {
            lines.addAll(ClusterStatusFormatter.align(moves));
        }
        if (!status.obstacles().isEmpty() || !details.warnings().isEmpty()) {
            lines.add("");
            lines.addAll(status.obstacles());
            details.warnings().forEach(warning -> lines.add("warning: " + warning));
        }
        return lines.stream().map(TerminalText::escape).toList();
    }

    private static List<String> row(
            PlacementStatus.Move move,
            String state,
            PlacementDetails details,
            PlacementDetails.@Nullable Progress progress) {
        PlacementDetails.Size size = details.sizes().get(move.group());
        String from = move.from().stream().map(String::valueOf).collect(Collectors.joining(", "));
        return List.of(
                move.group(),
                from.isEmpty() ? "-" : from,
                move.to() == 0 ? "-" : String.valueOf(move.to()),
                state,
                size == null ? "-" : ClusterStatusFormatter.bytes(size.bytes()),
                progress == null ? "-" : ClusterStatusFormatter.bytes(progress.bytes()),
                progress == null ? "-" : progress.age().toSeconds() + " s",
                progress == null || progress.lastFailure().isEmpty() ? "-" : progress.lastFailure());
    }

    static String json(PlacementStatus status) {
        ObjectNode json = new ObjectMapper()
                .createObjectNode()
                .put("paused", status.paused())
                .put("settled", status.isSettled());
        ArrayNode hosts = json.putArray("hosts");
        status.hosts()
                .forEach(host -> hosts.addObject()
                        .put("id", String.valueOf(host.id()))
                        .put("zone", host.zone())
                        .put("replicas", host.replicas())
                        .put("leaders", host.leaders())
                        .put("problem", host.problem()));
        ArrayNode groups = json.putArray("groups");
        status.groups()
                .forEach(group -> addIds(
                        group.hosts(),
                        groups.addObject()
                                .put("name", group.name())
                                .put("replicas", group.replicas())
                                .put("leader", String.valueOf(group.leader()))
                                .putArray("hosts")));
        addMoves(status.moving(), json.putArray("moving"));
        addMoves(status.planned(), json.putArray("planned"));
        status.obstacles().forEach(json.putArray("obstacles")::add);
        addDetails(status.details(), json);
        return json.toString();
    }

    private static void addDetails(PlacementDetails details, ObjectNode json) {
        ObjectNode rooms = json.putObject("rooms");
        details.rooms()
                .forEach((host, room) -> rooms.putObject(host.toString())
                        .put("heapBytes", room.heapBytes())
                        .put("usedHeapBytes", room.usedHeapBytes())
                        .put("freeDiskBytes", room.freeDiskBytes()));
        ObjectNode sizes = json.putObject("sizes");
        details.sizes()
                .forEach((group, size) ->
                        sizes.putObject(group).put("bytes", size.bytes()).put("heapBytes", size.heapBytes()));
        ObjectNode progress = json.putObject("progress");
        details.progress()
                .forEach((group, move) -> progress.putObject(group)
                        .put("bytes", move.bytes())
                        .put("ageMillis", move.age().toMillis())
                        .put("lastFailure", move.lastFailure()));
        ObjectNode zones = json.putObject("zonesAtRisk");
        details.zonesAtRisk().forEach((zone, groups) -> groups.forEach(zones.putArray(zone)::add));
        details.warnings().forEach(json.putArray("warnings")::add);
    }

    private static void addMoves(List<PlacementStatus.Move> moves, ArrayNode json) {
        moves.forEach(move -> addIds(
                move.from(),
                json.addObject()
                        .put("group", move.group())
                        .put("to", String.valueOf(move.to()))
                        .putArray("from")));
    }

    private static void addIds(List<Long> ids, ArrayNode json) {
        ids.forEach(id -> json.add(id.toString()));
    }
}
