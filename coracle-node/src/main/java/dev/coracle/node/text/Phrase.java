package dev.coracle.node.text;

import org.jspecify.annotations.Nullable;

/**
 * Fixed phrases in warnings and error messages that members, status pages and tools search for. Reports carry these
 * facts only as text, and released versions match on it, so the phrases must never change. The rest of a message may
 * change.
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
     * Starts the warning of a host whose Raft groups are serving requests although the cluster of hosts has no leader.
     */
    GROUPS_SERVE_ALONE("it knows no leader of the hosts, but its groups serve"),

    /** Occurs in the warning of a learner that is waiting to be promoted to a voter. */
    AWAITS_VOTE(" does not vote yet: "),

    /** Starts a host's warning about one of its replicas. */
    REPLICA("its replica of "),

    /** Follows the group's name when a host reports a warning of one of its replicas. */
    REPLICA_WARNS(" warns: "),

    /** Replaces {@link #HANGS} when a host reports a warning of one of its replicas. */
    REPLICA_HANGS(" hangs; "),

    /** Follows the number of replicas whose warnings a host has omitted from its status. */
    MORE_REPLICAS_WARN(" more replicas have warnings"),

    /** The problem reported for a host that has not responded to the replica placement planner. */
    HOST_SILENT("it does not answer"),

    /** Occurs in the error of a drain that timed out before all the host's replicas had moved. */
    STILL_DRAINING("have not given up"),

    /** Starts the error of a backup that found no running replica of a group. */
    GROUP_DOWN("no host can back up"),

    /** Occurs in the error with which a host rejects a request that is meant for a standalone member. */
    IS_HOST("this is a RaftHost"),

    /**
     * Introduces the expected kind of cluster, in the error for a caller that has connected to the wrong kind of
     * cluster.
     */
    CALLER_EXPECTS("the caller expects "),

    /**
     * The start of the text that describes a cluster of multi-group hosts. The text appears in the error message for a
     * caller that expected another kind of cluster.
     */
    HOST_KIND("a RaftHost"),

    /** Occurs in the error for a placement request to a host that is too old to support it. */
    OLDER_HOST("runs an older Coracle");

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
