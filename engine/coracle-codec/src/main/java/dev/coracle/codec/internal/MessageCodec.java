package dev.coracle.codec.internal;

import dev.coracle.codec.Dialect;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import dev.coracle.raft.Snapshot;
import dev.coracle.raft.SnapshotMetadata;

/**
 * The codecs of one wire protocol for everything that the Raft core sends or stores.
 *
 * <p>Terms and indexes of 2^63 or more are rejected, whereas IDs may be any 64-bit number. Fields that a message's type
 * does not use are ignored.
 */
public interface MessageCodec {
    /** Returns the codecs of a dialect. */
    static MessageCodec of(Dialect dialect) {
        return switch (dialect) {
            case NATIVE, ETCD -> EtcdCodec.INSTANCE;
            case RAFT_RS -> RaftRsCodec.INSTANCE;
        };
    }

    /**
     * Returns the codec for messages between nodes. It throws {@link IllegalArgumentException} for local messages to
     * and from the storage and apply threads, and for message types that the protocol does not support.
     */
    ProtobufCodec<Message> messages();

    /** Returns the codec for log entries. */
    ProtobufCodec<Entry> entries();

    /** Returns the codec for the hard state, which is a node's persistent term, vote and commit index. */
    ProtobufCodec<HardState> hardStates();

    /** Returns the codec for cluster configurations, which list the voters and learners. */
    ProtobufCodec<ConfState> confStates();

    /** Returns the codec for a snapshot's metadata: its index, term and configuration. */
    ProtobufCodec<SnapshotMetadata> snapshotMetadata();

    /** Returns the codec for complete snapshots, including their data. */
    ProtobufCodec<Snapshot> snapshots();

    /** Returns the codec for configuration changes, which are stored as the data of log entries. */
    ConfChangeCodec confChanges();
}
