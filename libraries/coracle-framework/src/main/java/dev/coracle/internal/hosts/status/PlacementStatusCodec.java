package dev.coracle.internal.hosts.status;

import static dev.coracle.internal.foundation.bytes.WireFormat.fieldsOf;

import dev.coracle.PlacementStatus;
import dev.coracle.PlacementStatus.Group;
import dev.coracle.PlacementStatus.Host;
import dev.coracle.PlacementStatus.Move;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.internal.foundation.bytes.WireFormat;
import java.util.List;

/** The format of a {@link PlacementStatus}. Later versions may append fields to each list element and to the whole. */
public final class PlacementStatusCodec {
    public static final WireFormat<PlacementStatus> FORMAT =
            new WireFormat<>(PlacementStatusCodec::write, PlacementStatusCodec::read);

    private static final WireFormat<List<Host>> HOSTS = elements("hosts", fieldsOf(Host.class));
    private static final WireFormat<List<Group>> GROUPS = elements("groups", fieldsOf(Group.class));
    private static final WireFormat<List<Move>> MOVES = elements("moves", fieldsOf(Move.class));
    private static final WireFormat<List<String>> OBSTACLES = elements("obstacles", WireFormat.text("obstacle"));

    private PlacementStatusCodec() {}

    private static <T> WireFormat<List<T>> elements(String field, WireFormat<T> element) {
        return WireFormat.listOf(field, element.delimited(field));
    }

    private static void write(PlacementStatus status, ByteWriter out) {
        HOSTS.write(status.hosts(), out.bool(status.paused()));
        GROUPS.write(status.groups(), out);
        MOVES.write(status.moving(), out);
        MOVES.write(status.planned(), out);
        OBSTACLES.write(status.obstacles(), out);
        SerializablePlacementDetails.write(status.details(), out);
    }

    private static PlacementStatus read(ByteReader in) throws MalformedException {
        return new PlacementStatus(
                in.bool("paused"),
                HOSTS.read(in),
                GROUPS.read(in),
                MOVES.read(in),
                MOVES.read(in),
                OBSTACLES.read(in),
                SerializablePlacementDetails.read(in));
    }
}
