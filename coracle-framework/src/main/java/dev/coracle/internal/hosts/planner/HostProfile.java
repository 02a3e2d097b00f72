package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.catalogue.Declaration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What a host tells the planner about itself. Later versions may add bytes at the end.
 *
 * @param zone empty if it has none
 * @param leaderZone the zone in which it wants the leaders; empty for any
 * @param types the number of replicas of each type that it has, by the name of the type; 0 for one on every host
 * @param shortage why it has no room for a further replica; empty if it has
 * @param leading the ids of the groups that it leads
 * @param stopped the ids of the groups whose replicas have stopped there
 * @param declarations those of its builder
 * @param zones the zones of all hosts, as far as it knows them
 * @param failures the moves that it has undone, so that every host plans and reports alike
 */
public record HostProfile(
        long id,
        String zone,
        String leaderZone,
        Map<String, Integer> types,
        String shortage,
        Set<Long> leading,
        Set<Long> stopped,
        List<Declaration> declarations,
        HostFigures figures,
        Map<Long, String> zones,
        List<FailedMove> failures) {
    /** A profile as release 4d560711 sends it. */
    public HostProfile(
            long id,
            String zone,
            String leaderZone,
            Map<String, Integer> types,
            String shortage,
            Set<Long> leading,
            Set<Long> stopped,
            List<Declaration> declarations) {
        this(
                id,
                zone,
                leaderZone,
                types,
                shortage,
                leading,
                stopped,
                declarations,
                HostFigures.UNKNOWN,
                Map.of(),
                List.of());
    }

    public HostProfile with(Map<Long, String> knownZones, List<FailedMove> knownFailures) {
        return new HostProfile(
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
                knownFailures);
    }

    public byte[] encode() {
        ByteWriter out = new ByteWriter().int64(id).text(zone).text(leaderZone).int32(types.size());
        new TreeMap<>(types).forEach((type, replicas) -> out.text(type).int32(replicas));
        out.text(shortage)
                .ids(new TreeSet<>(leading))
                .ids(new TreeSet<>(stopped))
                .list(declarations, Declaration::write);
        figures.write(out);
        return writeZones(zones, out).list(failures, FailedMove::write).toByteArray();
    }

    public static HostProfile decode(byte[] bytes) throws MalformedException {
        ByteReader in = new ByteReader(bytes);
        long id = in.int64("id");
        String zone = in.text("zone");
        String leaderZone = in.text("leaderZone");
        Map<String, Integer> types = new TreeMap<>();
        for (int i = in.count("types", 2 * Integer.BYTES); i > 0; i--) {
            types.put(in.text("type"), in.int32("replicas"));
        }
        try {
            return new HostProfile(
                    id,
                    zone,
                    leaderZone,
                    types,
                    in.text("shortage"),
                    Set.copyOf(in.ids("leading")),
                    Set.copyOf(in.ids("stopped")),
                    in.list("declarations", Declaration::read),
                    in.hasMore() ? HostFigures.read(in) : HostFigures.UNKNOWN,
                    readZones(in),
                    in.hasMore() ? in.list("failures", FailedMove::read) : List.of());
        } catch (IllegalArgumentException e) {
            throw new MalformedException("declarations", String.valueOf(e.getMessage()));
        }
    }

    public static ByteWriter writeZones(Map<Long, String> zones, ByteWriter out) {
        return out.list(
                new TreeMap<>(zones).entrySet(),
                (entry, each) -> each.int64(entry.getKey()).text(entry.getValue()));
    }

    /** Empty at the end of an older host's bytes. */
    public static Map<Long, String> readZones(ByteReader all) throws MalformedException {
        return all.hasMore() ? all.map("zones", in -> in.int64("host"), in -> in.text("zone")) : Map.of();
    }
}
