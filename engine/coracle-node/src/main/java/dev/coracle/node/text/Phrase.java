package dev.coracle.node.text;

import org.jspecify.annotations.Nullable;

/**
 * Fixed phrases in warnings and error messages. Members, status pages and tools search for these phrases to recognize a
 * problem, because status reports describe problems only as text. Released versions do so too, so the phrases must
 * never change. The rest of a message may change.
 */
public enum Phrase {
    /** Occurs in the warning that a state machine or a disk hangs. */
    HANGS(" hangs: "),

    /** The start of the warning that a disk hangs. This phrase includes the phrase {@link #HANGS}. */
    DISK_HANGS("its disk hangs: "),

    /** The complete warning that a disk is too full to accept new entries. */
    DISK_FULL("its disk is nearly full"),

    /** Starts the message that a member is not ready because it knows no leader. */
    NO_LEADER("it knows no leader"),

    /**
     * The start of a host's warning that the Raft group which manages all hosts has no leader, while the host's other
     * groups still serve requests.
     */
    GROUPS_SERVE_ALONE("it knows no leader of the hosts, but its groups serve"),

    /** Occurs in the warning of a learner that is waiting to be promoted to a voter. */
    AWAITS_VOTE(" does not vote yet: "),

    /** Starts a host's warning about one of its replicas. */
    REPLICA("its replica of "),

    /** Separates the group's name from the warning text when a host's status includes a replica's warning. */
    REPLICA_WARNS(" warns: "),

    /**
     * Replaces {@link #HANGS} when a host's status quotes a replica's warning. Otherwise, tools that search for that
     * phrase would conclude that the host itself hangs.
     */
    REPLICA_HANGS(" hangs; "),

    /** Ends a host's warning that says how many further replicas have warnings that are not listed. */
    MORE_REPLICAS_WARN(" more replicas have warnings"),

    /** Describes a host that does not respond, in a report on replica placement. */
    HOST_SILENT("it does not answer"),

    /** Part of the leader's warning about an unreachable member that it will remove. */
    AUTOMATIC_REMOVAL("automatic removal"),

    /** Occurs in the error message if moving all replicas off a host (draining it) has timed out. */
    STILL_DRAINING("have not given up"),

    /** Occurs in the error with which a host rejects a request that is meant for a standalone member. */
    IS_HOST("this is a RaftHost"),

    /**
     * Introduces the expected kind of cluster, in the error for a caller that has connected to the wrong kind of
     * cluster.
     */
    CALLER_EXPECTS("the caller expects "),

    /**
     * Names a cluster of multi-group hosts, in the error for a caller that has connected to the wrong kind of cluster.
     */
    HOST_KIND("a RaftHost"),

    /** Starts the refusal of a call that has hung its leader. */
    HUNG_CALL("the call has hung"),

    /** Starts the refusal of an idempotency key that belongs to another command. */
    REUSED_KEY("key: it was already used by another command"),

    /** Starts the refusal of a call to a group that accepts only commands. */
    NO_CALLS("the group takes no calls"),

    /** Starts the refusal of a call that the leader cannot decode. */
    UNDECODABLE_CALL("the call cannot be decoded"),

    /** Occurs in the warning that members follow different leaders. */
    DISPUTED_LEADER(" is the leader according to "),

    /** Starts the error of a query that threw an exception. */
    QUERY_THREW("the query threw: "),

    /** Occurs in the error of a query that has hung or crashed a member. */
    QUERY_NOT_RETRIED(", so it is not repeated at another member"),

    /** Starts the refusal of a query to a state machine that answers none. */
    NO_QUERIES("the state machine does not support client queries"),

    /** Occurs in the response to a request that must be retried once a leader's running tasks have finished. */
    AWAITS_TASKS("a leader is waiting for its running tasks");

    private final String words;

    Phrase(String words) {
        this.words = words;
    }

    /** Returns the phrase, for use in building a message. */
    public String words() {
        return words;
    }

    /** Returns true if the message contains this phrase. */
    public boolean isIn(@Nullable String text) {
        return text != null && text.contains(words);
    }

    /** Returns true if the message starts with this phrase. */
    public boolean begins(@Nullable String text) {
        return text != null && text.startsWith(words);
    }
}
