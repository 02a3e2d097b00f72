package dev.coracle.node.text;

import java.util.List;

/**
 * Identifies a failure or a warning on which other code bases a decision. Its code travels beside the message, and
 * must never change. Release 10 knows no codes and searches messages for the phrases, so each message must still
 * contain its reason's phrase. Only {@link PhraseMatcher} searches for them.
 */
public enum Reason {
    /** Any other failure or warning, including one whose code this version does not know. */
    NONE(0, ""),

    // Failures of requests.
    AWAITS_TASKS(1, "a leader is waiting for its running tasks"),
    STILL_DRAINING(2, "have not given up"),
    NO_MEMBER(3, " is no member"),
    WAITS_FOR_OTHERS(4, "no voter is added meanwhile"),
    /** A joining node cannot use its address yet. */
    JOINER_ADDRESS(5, "address: "),
    /** A joining host cannot replace the previous host at its address. */
    FORMER_HOST_NEEDED(6, "without it these groups would lose their majority"),
    NO_CALLS(7, "the group takes no calls"),
    HUNG_CALL(8, "the call has hung"),
    REUSED_KEY(9, "key: it was already used by another command"),
    QUERY_THREW(10, "the query threw: "),
    /** A query has hung or crashed a member. The message must begin with "the query ". */
    QUERY_NOT_RETRIED(11, ", so it is not repeated at another member"),
    NO_QUERIES(12, "the state machine does not support client queries"),
    LOCAL_REPLICA_FAILED(13, "the local replica cannot serve the query: "),
    STORE_STARTING(14, "the store is starting"),
    STORE_FULL(15, "the store is full: "),

    // Calls that were turned away before they reached a group.
    IS_HOST(20, "this is a RaftHost"),
    NOT_A_MEMBER_YET(21, "not a member yet"),
    CLUSTER_OF_HOSTS(22, "the cluster at this address runs a RaftHost"),
    CALLER_EXPECTS_HOSTS(23, "the caller expects a RaftHost"),

    // Warnings.
    /** The state machine hangs. */
    HANGS(30, " hangs: "),
    DISK_HANGS(31, "its disk hangs: "),
    DISK_FULL(32, "its disk is nearly full"),
    AWAITS_VOTE(33, " does not vote yet: "),
    AUTOMATIC_REMOVAL(34, "automatic removal"),
    DISPUTED_LEADER(35, " is the leader according to "),
    GROUPS_SERVE_ALONE(36, "it knows no leader of the hosts, but its groups serve"),
    /** A host quotes a warning of one of its replicas. */
    REPLICA_WARNS(37, " warns: "),
    /** A host's replica hangs or has a full disk. The phrase replaces that of {@link #HANGS}, which would blame the host. */
    REPLICA_STALLS(38, " hangs; "),
    REPLICA_AWAITS_VOTE(39, " does not vote yet: "),
    MORE_REPLICAS_WARN(40, " more replicas have warnings"),

    // Why a member is not ready, or a host gets no replicas.
    NO_LEADER(50, "it knows no leader"),
    AWAITS_REPLICA(51, "its replica of "),
    HOST_SILENT(52, "it does not answer"),
    STARTING(53, "the member is still starting");

    private static final List<Reason> ALL = List.of(values());

    private final int code;
    private final String words;

    Reason(int code, String words) {
        this.code = code;
        this.words = words;
    }

    /** Returns the reason with the given code, or {@link #NONE} if the code is unknown. */
    public static Reason of(int code) {
        for (Reason reason : ALL) {
            if (reason.code == code) {
                return reason;
            }
        }
        return NONE;
    }

    /** Returns the byte that stands for this reason on the wire. */
    public int code() {
        return code;
    }

    /** Returns the phrase, for use in building a message. */
    public String words() {
        return words;
    }
}
