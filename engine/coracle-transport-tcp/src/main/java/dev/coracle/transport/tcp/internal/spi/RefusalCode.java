package dev.coracle.transport.tcp.internal.spi;

/** The reason why a node refused a connection from another node. */
public enum RefusalCode {
    /** A reason that has no specific code, or whose code only a newer version knows. */
    OTHER,
    /** The two nodes use different protocol versions. */
    VERSION,
    /** The two nodes belong to different clusters. */
    CLUSTER,
    /** The two nodes belong to different Raft groups. */
    GROUP,
    /** The caller expected a node with a different ID at this address. */
    RECEIVER,
    /**
     * The caller's node ID belongs to another node. Either the receiver knows a different data directory for that ID,
     * or the ID is the receiver's own.
     */
    INCARNATION,
    /** The caller has been removed from the cluster. */
    REMOVED,
    /** The caller's certificate is not valid for the node ID that it claims. */
    IDENTITY,
    /** The cluster uses a different wire protocol (dialect). */
    DIALECT,
    /**
     * The caller runs on an outdated copy of its data directory: another process has been started with the same node ID
     * since the copy was made.
     */
    COPY,
    /** Another process is running with the caller's ID and a copy of its data directory. */
    RUNS_ELSEWHERE
}
