package dev.coracle.codec;

/**
 * The wire protocol of a cluster, which determines the Raft implementations that it can interoperate with. It is chosen
 * when the cluster is created, and cannot be changed.
 */
public enum Dialect {
    /** Coracle's native protocol: etcd's message format, with commands wrapped in Coracle's own envelope. */
    NATIVE,
    /** The protocol of etcd's raft library, whose messages are defined in {@code raftpb}. */
    ETCD,
    /** The protocol of the Rust library raft-rs, whose messages are defined in {@code eraftpb}. */
    RAFT_RS
}
