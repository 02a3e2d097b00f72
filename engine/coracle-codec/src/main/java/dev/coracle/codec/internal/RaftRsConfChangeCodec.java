package dev.coracle.codec.internal;

import dev.coracle.raft.ConfChange;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;

/**
 * Encodes and decodes configuration changes in the format of the raft-rs library, which omits fields that are zero. The
 * change that leaves a joint configuration is therefore encoded as empty data.
 *
 * <p>The change type with the number 2 adds a learner, whereas in etcd's format it updates a node. Encoding
 * {@link ConfChangeType#UPDATE_NODE} throws an {@link IllegalArgumentException}, because raft-rs has no such type.
 */
public final class RaftRsConfChangeCodec implements ConfChangeCodec {
    /** The stateless singleton instance of this codec. */
    public static final RaftRsConfChangeCodec INSTANCE = new RaftRsConfChangeCodec();

    private final ConfChangeFormat format = new ConfChangeFormat(
            "raft-rs",
            Presence.IMPLICIT,
            ConfChangeType.ADD_NODE,
            ConfChangeType.REMOVE_NODE,
            ConfChangeType.ADD_LEARNER_NODE);

    private RaftRsConfChangeCodec() {}

    /**
     * Returns the codec for one step of a configuration change. Other codecs use it to nest such a step in their
     * messages.
     */
    public ProtobufCodec<ConfChangeSingle> singles() {
        return format.singles();
    }

    @Override
    public byte[] encode(ConfChange change) {
        return format.encode(change);
    }

    @Override
    public byte[] encode(ConfChangeV2 change) {
        return format.encode(change);
    }

    @Override
    public ConfChange decode(byte[] data) throws MalformedException {
        return format.decode(data);
    }

    @Override
    public ConfChangeV2 decodeV2(byte[] data) throws MalformedException {
        return format.decodeV2(data);
    }
}
