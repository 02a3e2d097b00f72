package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeV2;
import java.util.List;
import java.util.SortedMap;

/**
 * Encodes and decodes the context field of a configuration change in Coracle's native log format. The context holds the
 * address and data directory ID of each member that the change names.
 */
public final class ConfChangeContextCodec {
    private static final int VERSION = 1;

    private ConfChangeContextCodec() {}

    public static Bytes encode(MemberTable.Details... known) {
        return encode(List.of(known));
    }

    static Bytes encode(List<MemberTable.Details> known) {
        ByteWriter out = new ByteWriter().int8(VERSION).int32(known.size());
        for (MemberTable.Details member : known) {
            out.text(member.address()).int64(member.incarnation());
        }
        return Bytes.of(out.toByteArray());
    }

    /**
     * Decodes the member details of a configuration change, by member ID. Returns an empty map if the change has no
     * context.
     */
    public static SortedMap<Long, MemberTable.Details> decode(ConfChangeV2 change) throws MalformedException {
        SortedMap<Long, MemberTable.Details> members = MemberIds.byId();
        if (change.context().isEmpty()) {
            return members;
        }
        ByteReader in = new ByteReader(change.context().array());
        int version = in.int8("version");
        ByteReader.require(version == VERSION, "version", version + " is not known here, update this node");
        int count = in.count("members", 12);
        int changes = change.changes().size();
        ByteReader.require(count == changes, "members", count + " must be one for each of " + changes + " changes");
        for (int i = 0; i < count; i++) {
            members.put(
                    change.changes().get(i).nodeId(),
                    new MemberTable.Details(in.text("address"), in.int64("incarnation")));
        }
        in.end("context");
        return members;
    }
}
