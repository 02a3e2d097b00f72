package dev.coracle.codec.raftify;

/** The outcome of a raftify request for a node ID. The ordinals are the numbers on the wire. */
public enum ResultCode {
    /** An ID was reserved for the new node. */
    OK,
    /** No ID was reserved, and the response's error message gives the reason. */
    ERROR,
    /** The receiving node is not the leader. raftify never sends this value. */
    WRONG_LEADER
}
