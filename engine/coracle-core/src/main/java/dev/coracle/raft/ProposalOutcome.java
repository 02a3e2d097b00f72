package dev.coracle.raft;

/** The immediate outcome of a proposal. An appended proposal is not yet committed. */
public enum ProposalOutcome {
    /** The leader appended the proposal. It has succeeded once an entry with its term and index is applied. */
    APPENDED(true),
    /** The proposal was forwarded to the leader, and may or may not arrive. */
    FORWARDED(true),
    /**
     * The configuration change was refused because another one has not been applied yet. An empty entry was appended
     * instead.
     */
    REFUSED_PENDING_CHANGE(true),
    /** The configuration change was refused because the configuration is joint. An empty entry was appended instead. */
    REFUSED_JOINT(true),
    /**
     * The request to leave a joint configuration was refused because the configuration is not joint. An empty entry was
     * appended instead.
     */
    REFUSED_NOT_JOINT(true),
    /** The proposal was dropped because no leader is known. */
    DROPPED_NO_LEADER(false),
    /** The proposal was dropped because this server is not the leader, and forwarding is disabled. */
    DROPPED_NOT_LEADER(false),
    /** The proposal was dropped because this leader has been removed from the cluster. */
    DROPPED_NOT_MEMBER(false),
    /** The proposal was dropped because a leadership transfer is in progress. */
    DROPPED_TRANSFERRING(false),
    /** The proposal was dropped because the limit for uncommitted data has been reached. */
    DROPPED_BACKLOG(false),
    /**
     * The proposal was dropped because it has no entries, or contains a configuration change that cannot be decoded.
     */
    DROPPED_MALFORMED(false);

    private final boolean accepted;

    ProposalOutcome(boolean accepted) {
        this.accepted = accepted;
    }

    /** Returns true if an entry was appended or forwarded. If false, the proposal certainly had no effect. */
    public boolean isAccepted() {
        return accepted;
    }
}
