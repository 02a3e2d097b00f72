package dev.coracle.raft;

/** The immediate outcome of a request to a Raft server, other than a proposal. */
public enum RequestOutcome {
    /** The request was accepted, and has been completed or started. */
    ACCEPTED(true),
    /** The request was forwarded to the leader, and may or may not arrive. */
    FORWARDED(true),
    /** The request was rejected because no leader is known. */
    NO_LEADER(false),
    /** The request was rejected because only the leader can handle it. */
    NOT_LEADER(false),
    /** The request was rejected because this server is the leader. */
    IS_LEADER(false),
    /** The request was rejected because the node that it names is not a member. */
    NOT_MEMBER(false),
    /** The request was rejected because the member that it names is a learner. */
    IS_LEARNER(false),
    /** The request was ignored because the same operation is already in progress. */
    ALREADY_PENDING(false),
    /** This server cannot be elected, because it is not a voter or is about to install a snapshot. */
    NOT_PROMOTABLE(false),
    /** This server cannot campaign, because a committed configuration change has not been applied yet. */
    PENDING_CHANGE(false),
    /** The request was rejected because a received snapshot has not been stored yet. */
    PENDING_SNAPSHOT(false),
    /** The request was rejected because the log has no entry from the current term yet. */
    NO_ENTRY_OF_TERM(false),
    /**
     * The request was rejected because it could let this follower vote while the leader's lease is still valid. That
     * would make lease-based reads unsafe.
     */
    LEASE(false),
    /** The request was rejected because too many requests are already waiting. */
    TOO_MANY(false);

    private final boolean accepted;

    RequestOutcome(boolean accepted) {
        this.accepted = accepted;
    }

    /** Returns true if the request was accepted or forwarded. If false, it had no effect. */
    public boolean isAccepted() {
        return accepted;
    }
}
