package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.raft.ConfChangeType;
import java.util.List;

/** Encodes the type of a membership change in requests. */
final class ConfChangeTypeCodec {
    /** The change types, indexed by their wire code. */
    static final List<ConfChangeType> TYPES = List.of(
            ConfChangeType.ADD_NODE,
            ConfChangeType.REMOVE_NODE,
            ConfChangeType.UPDATE_NODE,
            ConfChangeType.ADD_LEARNER_NODE);

    private ConfChangeTypeCodec() {}

    static ConfChangeType readType(ByteReader in) throws MalformedException {
        int type = in.int8("type");
        ByteReader.require(type < TYPES.size(), "type", type + " is not known here");
        return TYPES.get(type);
    }
}
