package dev.coracle.node.text;

import org.jspecify.annotations.Nullable;

/**
 * The words of warnings and failures on which members, status pages and tools base a decision. Reports carry these facts only as
 * text, and released versions search that text, so the words never change. The rest of a text may.
 */
public enum Phrase {
    /** In the warning about a state machine or a disk that hangs. */
    HANGS(" hangs: "),

    /** Begins the warning about a disk that hangs. Contains {@link #HANGS}. */
    DISK_HANGS("its disk hangs: "),

    /** The whole warning about a disk that takes no new entries. */
    DISK_FULL("its disk is nearly full"),

    /** Begins the reason why a member that hears no leader is not ready. */
    NO_LEADER("it knows no leader"),

    /** Begins the warning of a host that is ready although the hosts have no leader. */
    GROUPS_SERVE_ALONE("it knows no leader of the hosts, but its groups serve"),

    /** In the warning of a learner that has asked to become a voter. */
    AWAITS_VOTE(" does not vote yet: "),

    /** Begins a host's sentence about one of its replicas. */
    REPLICA("its replica of "),

    /** The problem of a host that has not answered the planner. */
    HOST_SILENT("it does not answer"),

    /** In the failure of a drain whose time ended before the host's replicas were gone. */
    STILL_DRAINING("have not given up"),

    /** Begins the failure of a backup that found no running replica of a group. */
    GROUP_DOWN("no host can back up"),

    /** In a host's refusal of a request that is meant for a single member. */
    IS_HOST("this is a RaftHost"),

    /** Precedes the kind of cluster that a refused caller has asked for. */
    CALLER_EXPECTS("the caller expects "),

    /** Begins the description of that kind for a cluster of hosts. */
    HOST_KIND("a RaftHost"),

    /** In the failure of a request about placement to a host that does not know it. */
    OLDER_HOST("runs an older Coracle");

    private final String words;

    Phrase(String words) {
        this.words = words;
    }

    /** The words, for whoever writes the text. */
    public String words() {
        return words;
    }

    /** Whether a text has the words anywhere. */
    public boolean isIn(@Nullable String text) {
        return text != null && text.contains(words);
    }

    /** Whether a text begins with the words. */
    public boolean begins(@Nullable String text) {
        return text != null && text.startsWith(words);
    }
}
