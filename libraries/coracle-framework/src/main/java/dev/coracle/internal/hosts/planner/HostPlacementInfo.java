package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.hosts.catalogue.GroupDeclaration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The information that a host reports about itself for placement planning. Later versions may append fields to its
 * encoding.
 *
 * @param zone the host's zone, or the empty string if it has none
 * @param leaderZone the zone in which the host wants leaders to be, or the empty string for any
 * @param types the replica count of each group type that the host has, by type name; 0 means a replica on every host
 * @param shortage the reason why the host cannot take another replica, or the empty string if it can
 * @param leading the IDs of the groups that the host leads
 * @param stopped the IDs of the groups whose replicas on the host have stopped
 * @param declarations the groups that the host's builder declares
 * @param zones the zones of all hosts, as far as this host knows them
 * @param failures the moves that the host has undone, shared so that all hosts plan and report consistently
 * @param awaitingTasks the IDs of the groups whose leader is waiting for its tasks before a handover
 */
public record HostPlacementInfo(
        long id,
        String zone,
        String leaderZone,
        Map<String, Integer> types,
        String shortage,
        Set<Long> leading,
        Set<Long> stopped,
        List<GroupDeclaration> declarations,
        HostResourceReport figures,
        Map<Long, String> zones,
        List<FailedReplicaMove> failures,
        Set<Long> awaitingTasks) {
    public HostPlacementInfo with(Map<Long, String> knownZones, List<FailedReplicaMove> knownFailures) {
        return new HostPlacementInfo(
                id,
                zone,
                leaderZone,
                types,
                shortage,
                leading,
                stopped,
                declarations,
                figures,
                knownZones,
                knownFailures,
                awaitingTasks);
    }

    public byte[] encode() {
        ByteWriter out = new ByteWriter().int64(id).text(zone).text(leaderZone).int32(types.size());
        new TreeMap<>(types).forEach((type, replicas) -> out.text(type).int32(replicas));
        out.text(shortage)
                .ids(new TreeSet<>(leading))
                .ids(new TreeSet<>(stopped))
                .list(declarations, GroupDeclaration::write);
        figures.write(out);
        writeZones(zones, out).list(failures, FailedReplicaMove::write);
        return (awaitingTasks.isEmpty() ? out : out.ids(new TreeSet<>(awaitingTasks))).toByteArray();
    }

    public static HostPlacementInfo decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        long id = in.int64("id");
        String zone = in.text("zone");
        String leaderZone = in.text("leaderZone");
        Map<String, Integer> types = new TreeMap<>();
        for (int i = in.count("types", 2 * Integer.BYTES); i > 0; i--) {
            types.put(in.text("type"), in.int32("replicas"));
        }
        try {
            return new HostPlacementInfo(
                    id,
                    zone,
                    leaderZone,
                    types,
                    in.text("shortage"),
                    Set.copyOf(in.ids("leading")),
                    Set.copyOf(in.ids("stopped")),
                    in.list("declarations", GroupDeclaration::read),
                    HostResourceReport.read(in),
                    readZones(in),
                    in.list("failures", FailedReplicaMove::read),
                    in.hasMore() ? Set.copyOf(in.ids("awaitingTasks")) : Set.of());
        } catch (IllegalArgumentException e) {
            throw new MalformedException("declarations", String.valueOf(e.getMessage()));
        }
    }

    public static ByteWriter writeZones(Map<Long, String> zones, ByteWriter out) {
        return out.list(
                new TreeMap<>(zones).entrySet(),
                (entry, each) -> each.int64(entry.getKey()).text(entry.getValue()));
    }

    public static Map<Long, String> readZones(ByteReader all) throws MalformedException {
        return all.map("zones", in -> in.int64("host"), in -> in.text("zone"));
    }
}
