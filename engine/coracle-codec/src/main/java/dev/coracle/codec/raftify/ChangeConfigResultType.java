package dev.coracle.codec.raftify;

/** The outcome of a raftify (Rust) membership change. The ordinals are the numbers on the wire. */
public enum ChangeConfigResultType {
    /** The leader has processed the request. The change succeeded unless the response has an error message. */
    SUCCESS,
    /** The receiving node is not the leader. raftify never sends this value. */
    WRONG_LEADER,
    /** The request timed out, so its outcome is unknown. */
    TIMEOUT_ERROR,
    /** The request was dropped, so its outcome is unknown. */
    UNKNOWN_ERROR,
    /** The change was rejected. raftify never sends this value. */
    REJECTED
}
