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
 */
public record HostProfile(
        long id,
        String zone,
        String leaderZone,
        Map<String, Integer> types,
        String shortage,
        Set<Long> leading,
        Set<Long> stopped,
        List<Declaration> declarations) {
    public byte[] encode() {
        ByteWriter out = new ByteWriter().int64(id).text(zone).text(leaderZone).int32(types.size());
        new TreeMap<>(types).forEach((type, replicas) -> out.text(type).int32(replicas));
        return out.text(shortage)
                .ids(new TreeSet<>(leading))
                .ids(new TreeSet<>(stopped))
                .list(declarations, Declaration::write)
                .toByteArray();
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
                    in.list("declarations", Declaration::read));
        } catch (IllegalArgumentException e) {
            throw new MalformedException("declarations", String.valueOf(e.getMessage()));
        }
    }
}
