package dev.coracle.codec;

import dev.coracle.raft.MessageType;

/**
 * The codecs for etcd's {@code raftpb} format. They write what etcd 3.6 writes, which every etcd version can read: all
 * numeric fields even if they are zero, unpacked repeated fields, and a snapshot with metadata only in
 * {@link MessageType#INSTALL_SNAPSHOT}. They also read the output of older and newer versions.
 *
 * <p>The raft-rs extensions (an entry's context, and the commit term and priority in vote messages) are written only if
 * they are non-zero, in fields that etcd skips. The index of a requested snapshot reuses the vote field, which etcd
 * reads only in messages to its storage thread. With the extensions disabled, the output has no extra bytes.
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
