package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.hosts.status.SerializablePlacementDetails.GroupSize;
import dev.coracle.internal.hosts.status.SerializablePlacementDetails.HostRoom;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A host's report of its capacity, the sizes of its replicas, and the progress of replica moves. The report is part of
 * a {@link HostPlacementInfo}.
 *
 * @param sizes the sizes of the running replicas, by group ID
 * @param arrivals the replicas that are being moved to the host and do not vote yet, by group ID
 * @param restoring the IDs of the groups whose replicas have not finished loading their snapshots after a start
 * @param awaitsVote whether the host has joined but has not been promoted to a voter yet
 */
public record HostResourceReport(
        HostRoom room,
        Map<Long, GroupSize> sizes,
        Map<Long, Arrival> arrivals,
        Set<Long> restoring,
        boolean awaitsVote) {
    public static final HostResourceReport UNKNOWN =
            new HostResourceReport(new HostRoom(0, 0, -1), Map.of(), Map.of(), Set.of(), false);

    /**
     * The progress of a replica move, as its target host sees it.
     *
     * @param progress a value that changes whenever the new replica makes progress
     * @param failure the last failure, or the empty string if there was none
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

    static HostResourceReport read(ByteReader all) throws MalformedException {
        return new HostResourceReport(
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
