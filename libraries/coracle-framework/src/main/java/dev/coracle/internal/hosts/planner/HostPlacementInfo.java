package dev.coracle.internal.hosts.planner;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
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
    private static final WireFormat<Map<Long, String>> ZONES =
            WireFormat.mapOf("zones", WireFormat.int64("host"), WireFormat.text("zone"));
    private static final WireFormat<List<FailedReplicaMove>> FAILURES =
            WireFormat.listOf("failures", fieldsOf(FailedReplicaMove.class));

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

    public void write(ByteWriter out) {
        out.int64(id).text(zone).text(leaderZone).int32(types.size());
        new TreeMap<>(types).forEach((type, replicas) -> out.text(type).int32(replicas));
        out.text(shortage)
                .ids(new TreeSet<>(leading))
                .ids(new TreeSet<>(stopped))
                .list(declarations, GroupDeclaration::write);
        figures.write(out);
        FAILURES.write(failures, ZONES.write(new TreeMap<>(zones), out));
        if (!awaitingTasks.isEmpty()) {
            out.ids(new TreeSet<>(awaitingTasks));
        }
    }

    public static HostPlacementInfo read(ByteReader in) throws MalformedException {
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
                    ZONES.read(in),
                    FAILURES.read(in),
                    in.hasMore() ? Set.copyOf(in.ids("awaitingTasks")) : Set.of());
        } catch (IllegalArgumentException e) {
            throw new MalformedException("declarations", String.valueOf(e.getMessage()));
        }
    }
}
