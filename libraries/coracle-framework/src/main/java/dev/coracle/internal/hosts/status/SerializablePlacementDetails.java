package dev.coracle.internal.hosts.status;

import dev.coracle.PlacementDetails;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Implements {@link PlacementDetails} as a record, with its binary encoding. */
public record SerializablePlacementDetails(
        Map<Long, Room> rooms,
        Map<String, Size> sizes,
        Map<String, Progress> progress,
        Map<String, List<String>> zonesAtRisk,
        List<String> warnings)
        implements PlacementDetails {
    /** A host's heap and disk capacity. Implements {@link Room}. */
    public record HostRoom(long heapBytes, long usedHeapBytes, long freeDiskBytes) implements Room {
        public static void write(Room room, ByteWriter out) {
            out.int64(room.heapBytes()).int64(room.usedHeapBytes()).int64(room.freeDiskBytes());
        }

        public static HostRoom read(ByteReader in) throws MalformedException {
            return new HostRoom(in.int64("heapBytes"), in.int64("usedHeapBytes"), in.int64("freeDiskBytes"));
        }
    }

    /** The disk and heap usage of one replica. Implements {@link Size}. */
    public record GroupSize(long bytes, long heapBytes) implements Size {}

    /** The progress of a replica move. Implements {@link Progress}. */
    public record MoveProgress(long bytes, Duration age, String lastFailure) implements Progress {}

    public SerializablePlacementDetails {
        rooms = Collections.unmodifiableMap(new TreeMap<>(rooms));
        sizes = Collections.unmodifiableMap(new TreeMap<>(sizes));
        progress = Collections.unmodifiableMap(new TreeMap<>(progress));
        zonesAtRisk = Collections.unmodifiableMap(new TreeMap<>(zonesAtRisk));
        warnings = List.copyOf(warnings);
    }

    static void write(PlacementDetails details, ByteWriter out) {
        out.int32(details.rooms().size());
        details.rooms().forEach((host, room) -> HostRoom.write(room, out.int64(host)));
        out.int32(details.sizes().size());
        details.sizes()
                .forEach((group, size) -> out.text(group).int64(size.bytes()).int64(size.heapBytes()));
        out.int32(details.progress().size());
        details.progress()
                .forEach((group, move) -> out.text(group)
                        .int64(move.bytes())
                        .int64(move.age().toMillis())
                        .text(move.lastFailure()));
        out.int32(details.zonesAtRisk().size());
        details.zonesAtRisk().forEach((zone, groups) -> out.text(zone).list(groups, (group, each) -> each.text(group)));
        out.list(details.warnings(), (warning, each) -> each.text(warning));
    }

    static SerializablePlacementDetails read(ByteReader all) throws MalformedException {
        return new SerializablePlacementDetails(
                all.map("rooms", in -> in.int64("host"), HostRoom::read),
                all.map("sizes", in -> in.text("group"), in -> new GroupSize(in.int64("bytes"), in.int64("heapBytes"))),
                all.map(
                        "progress",
                        in -> in.text("group"),
                        in -> new MoveProgress(
                                in.int64("bytes"), Duration.ofMillis(in.int64("age")), in.text("lastFailure"))),
                all.map(
                        "zonesAtRisk",
                        in -> in.text("zone"),
                        in -> List.copyOf(in.list("groups", each -> each.text("group")))),
                all.list("warnings", in -> in.text("warning")));
    }
}
