package dev.coracle.raft;

/** The outcome of passing a message to {@link RawNode#step}. */
public enum StepOutcome {
    /** The message was processed, or was ignored because it is outdated. */
    OK(""),
    /** The message was a proposal that was dropped, and will never be appended. */
    PROPOSAL_DROPPED("raft proposal dropped"),
    /** The message was rejected because its type is internal to a server. */
    LOCAL_MESSAGE("raft: cannot step raft local message"),
    /** The message was rejected because it is a response from a node that is not a member. */
    PEER_NOT_FOUND("raft: cannot step as peer not found");

    private final String etcdText;

    StepOutcome(String etcdText) {
        this.etcdText = etcdText;
    }

    /** Returns etcd's error message for this outcome, or an empty string for {@link #OK}. */
    public String etcdText() {
        return etcdText;
    }
}
