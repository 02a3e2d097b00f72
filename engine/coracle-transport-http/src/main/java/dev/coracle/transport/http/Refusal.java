package dev.coracle.transport.http;

/** The reason why a peer has refused this node. */
public enum Refusal {
    /** The two nodes have incompatible protocol versions. */
    VERSION,
    /** The two nodes belong to different clusters. */
    CLUSTER,
    /** This node expected a peer with a different ID at that address. */
    RECEIVER,
    /** The peer does not know this node, either not yet or not anymore. */
    UNKNOWN_SENDER,
    /** The peer reports that this node has been permanently removed from the cluster. */
    REMOVED,
    /** The peer refused this node for a reason that no other constant covers. */
    OTHER
}
