package dev.coracle.codec.internal;

import dev.coracle.codec.EtcdConfChangeCodec;
import dev.coracle.raft.MessageType;

/**
 * The codecs for etcd's {@code raftpb} wire format. They write the same bytes as etcd 3.6, which every etcd version can
 * read. Numeric fields are written even if they are zero, and repeated fields are not packed. Snapshot metadata is
 * written only in {@link MessageType#INSTALL_SNAPSHOT} messages. The codecs also read the output of older and newer
 * etcd versions.
 *
 * <p>Some fields are extensions from the raft-rs library: an entry's context, and the commit term and priority in vote
 * messages. They are written only if they are set, under field numbers that etcd skips. The index of a requested
 * snapshot is written to the vote field, which etcd ignores in messages from other nodes.
 *
 * <p>Local messages to the storage thread can be decoded, because they are part of etcd's schema. A receiver must drop
 * them if they come from another node; see {@link MessageType#isLocal}.
 */
public final class EtcdCodec extends RaftFormat {
    /** The stateless singleton instance of this codec. */
    public static final EtcdCodec INSTANCE = new EtcdCodec();

    private EtcdCodec() {
        super("etcd", Presence.EXPLICIT, EtcdConfChangeCodec.INSTANCE, MessageType.FORGET_LEADER);
    }
}
