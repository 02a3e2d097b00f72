package dev.coracle.codec;

import dev.coracle.codec.internal.ConfChangeFormat;
import dev.coracle.codec.internal.Presence;
import dev.coracle.raft.ConfChange;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.ConfChangeV2;

/**
 * Encodes and decodes configuration changes in etcd's format. All numeric fields are written even if they are zero, and
 * the context is written only if there is one. The change type that adds a learner has the number 3.
 *
 * <p>The change that leaves a joint configuration is encoded as the bytes {@code 08 00}. Empty input also decodes to
 * that change.
 */
public final class EtcdConfChangeCodec implements ConfChangeCodec {
    /** The stateless singleton instance of this codec. */
    public static final EtcdConfChangeCodec INSTANCE = new EtcdConfChangeCodec();

    private final ConfChangeFormat format = new ConfChangeFormat(
            "etcd",
            Presence.EXPLICIT,
            ConfChangeType.ADD_NODE,
            ConfChangeType.REMOVE_NODE,
            ConfChangeType.UPDATE_NODE,
            ConfChangeType.ADD_LEARNER_NODE);

    private EtcdConfChangeCodec() {}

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
