package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import dev.coracle.internal.status.PlacementFigures.GroupSize;
import dev.coracle.internal.status.PlacementFigures.HostRoom;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The part of a {@link HostProfile} that hosts of release 4d560711 do not report.
 *
 * @param sizes of the replicas that run, by the id of the group
 * @param arrivals the replicas that are being moved there and do not vote yet, likewise
 * @param restoring the groups whose replicas have yet to read their snapshots after a start
 * @param awaitsVote whether the host has joined, and has not been promoted yet
 */
public record HostFigures(
        HostRoom room,
        Map<Long, GroupSize> sizes,
        Map<Long, Arrival> arrivals,
        Set<Long> restoring,
        boolean awaitsVote) {
    public static final HostFigures UNKNOWN =
            new HostFigures(new HostRoom(0, 0, -1), Map.of(), Map.of(), Set.of(), false);

    /**
     * A move as its target sees it.
     *
     * @param progress changes whenever the replica gets on
     * @param failure the last one; empty if there was none
     */
    public record Arrival(long bytes, long progress, String failure, boolean givenUp) {}

    void write(ByteWriter out) {
        HostRoom.write(room, out);
        out.int32(sizes.size());
        new TreeMap<>(sizes)
                .forEach((group, size) -> out.int64(group).int64(size.bytes()).int64(size.heapBytes()));
        out.int32(arrivals.size());
        new TreeMap<>(arrivals)
                .forEach((group, arrival) -> out.int64(group)
                        .int64(arrival.bytes())
                        .int64(arrival.progress())
                        .text(arrival.failure())
                        .bool(arrival.givenUp()));
        out.ids(new TreeSet<>(restoring)).bool(awaitsVote);
    }

    static HostFigures read(ByteReader all) throws MalformedException {
        return new HostFigures(
                HostRoom.read(all),
                all.map(
                        "sizes",
                        in -> in.int64("group"),
                        in -> new GroupSize(in.int64("bytes"), in.int64("heapBytes"))),
                all.map(
                        "arrivals",
                        in -> in.int64("group"),
                        in -> new Arrival(
                                in.int64("bytes"), in.int64("progress"), in.text("failure"), in.bool("givenUp"))),
                Set.copyOf(all.ids("restoring")),
                all.bool("awaitsVote"));
    }
}
