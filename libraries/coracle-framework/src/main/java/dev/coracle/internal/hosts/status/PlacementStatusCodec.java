package dev.coracle.internal.hosts.status;

import dev.coracle.PlacementStatus;
import dev.coracle.PlacementStatus.Group;
import dev.coracle.PlacementStatus.Host;
import dev.coracle.PlacementStatus.Move;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;

/**
 * Encodes and decodes the response to {@code CallKind.PLACEMENT}. Later versions may append fields to each list element
 * and to the whole response.
 */
public final class PlacementStatusCodec {
    private interface Reader<T> {
        T read(ByteReader in) throws MalformedException;
    }

    private PlacementStatusCodec() {}

    public static byte[] encode(PlacementStatus status) {
        ByteWriter all = new ByteWriter().bool(status.paused());
        writeList(
                all,
                status.hosts(),
                (host, out) -> out.int64(host.id())
                        .text(host.zone())
                        .int32(host.replicas())
                        .int32(host.leaders())
                        .text(host.problem()));
        writeList(
                all,
                status.groups(),
                (group, out) -> out.text(group.name())
                        .int32(group.replicas())
                        .ids(group.hosts())
                        .int64(group.leader()));
        writeList(all, status.moving(), PlacementStatusCodec::writeMove);
        writeList(all, status.planned(), PlacementStatusCodec::writeMove);
        writeList(all, status.obstacles(), (text, out) -> out.text(text));
        SerializablePlacementDetails.write(status.details(), all);
        return all.toByteArray();
    }

    public static PlacementStatus decode(byte[] bytes) throws MalformedException {
        ByteReader all = new ByteReader(bytes);
        return new PlacementStatus(
                all.bool("paused"),
                readList(
                        all,
                        "hosts",
                        in -> new Host(
                                in.int64("id"),
                                in.text("zone"),
                                in.int32("replicas"),
                                in.int32("leaders"),
                                in.text("problem"))),
                readList(
                        all,
                        "groups",
                        in -> new Group(in.text("name"), in.int32("replicas"), in.ids("hosts"), in.int64("leader"))),
                readList(all, "moving", PlacementStatusCodec::readMove),
                readList(all, "planned", PlacementStatusCodec::readMove),
                readList(all, "obstacles", in -> in.text("obstacle")),
                SerializablePlacementDetails.read(all));
    }

    private static ByteWriter writeMove(Move move, ByteWriter out) {
        return out.text(move.group()).ids(move.from()).int64(move.to());
    }

    private static Move readMove(ByteReader in) throws MalformedException {
        return new Move(in.text("group"), in.ids("from"), in.int64("to"));
    }

    private static <T> void writeList(ByteWriter out, List<T> elements, BiFunction<T, ByteWriter, ByteWriter> writer) {
        out.int32(elements.size());
        elements.forEach(
                element -> out.bytes(writer.apply(element, new ByteWriter()).toByteArray()));
    }

    private static <T> List<T> readList(ByteReader in, String field, Reader<T> reader) throws MalformedException {
        List<T> elements = new ArrayList<>();
        for (int i = in.count(field, Integer.BYTES); i > 0; i--) {
            elements.add(reader.read(new ByteReader(in.bytes(field))));
        }
        return elements;
    }
}
