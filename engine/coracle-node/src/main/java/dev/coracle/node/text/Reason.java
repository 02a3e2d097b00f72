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
    /** A handover waits for running tasks. */
    AWAITS_TASKS(1, "a leader is waiting for its running tasks"),
    /** A drained host still has replicas. */
    STILL_DRAINING(2, "have not given up"),
    /** The request names an ID that is not a member. */
    NO_MEMBER(3, " is no member"),
    /** A promotion waits for other members. */
    WAITS_FOR_OTHERS(4, "no voter is added meanwhile"),
    /** A joining node cannot use its address yet. */
    JOINER_ADDRESS(5, "address: "),
    /** A joining host cannot replace the previous host at its address. */
    FORMER_HOST_NEEDED(6, "without it these groups would lose their majority"),
    /** The group does not take calls of entities. */
    NO_CALLS(7, "the group takes no calls"),
    /** The handler of a call has not returned. */
    HUNG_CALL(8, "the call has hung"),
    /** An idempotency key belongs to another command. */
    REUSED_KEY(9, "key: it was already used by another command"),
    /** The application's query threw an exception. */
    QUERY_THREW(10, "the query threw: "),
    /** A query has hung or crashed a member. The message must begin with "the query ". */
    QUERY_NOT_RETRIED(11, ", so it is not repeated at another member"),
    /** The state machine is not queryable. */
    NO_QUERIES(12, "the state machine does not support client queries"),
    /** Another replica may serve the query. */
    LOCAL_REPLICA_FAILED(13, "the local replica cannot serve the query: "),
    /** The store does not serve requests yet. */
    STORE_STARTING(14, "the store is starting"),
    /** The store has no room for a write. */
    STORE_FULL(15, "the store is full: "),

    // Calls that were turned away before they reached a group.
    /** The called process is a host, and not a single group's member. */
    IS_HOST(20, "this is a RaftHost"),
    /** The called process awaits its bootstrap or join. */
    NOT_A_MEMBER_YET(21, "not a member yet"),
    /** A caller of a single group has reached hosts. */
    CLUSTER_OF_HOSTS(22, "the cluster at this address runs a RaftHost"),
    /** A caller of hosts has reached a single group. */
    CALLER_EXPECTS_HOSTS(23, "the caller expects a RaftHost"),

    // Warnings.
    /** The state machine hangs. */
    HANGS(30, " hangs: "),
    /** A write to the disk has not returned. */
    DISK_HANGS(31, "its disk hangs: "),
    /** The disk has too little free space. */
    DISK_FULL(32, "its disk is nearly full"),
    /** A learner awaits its promotion. */
    AWAITS_VOTE(33, " does not vote yet: "),
    /** The warning concerns the automatic removal of a member. */
    AUTOMATIC_REMOVAL(34, "automatic removal"),
    /** Members disagree about the leader. */
    DISPUTED_LEADER(35, " is the leader according to "),
    /** The root group has no leader, but other groups serve. */
    GROUPS_SERVE_ALONE(36, "it knows no leader of the hosts, but its groups serve"),
    /** A host quotes a warning of one of its replicas. */
    REPLICA_WARNS(37, " warns: "),
    /** A host's replica hangs or has a full disk. The phrase replaces that of {@link #HANGS}, which would blame the host. */
    REPLICA_STALLS(38, " hangs; "),
    /** A host's replica awaits its promotion. */
    REPLICA_AWAITS_VOTE(39, " does not vote yet: "),
    /** A host has omitted the warnings of further replicas. */
    MORE_REPLICAS_WARN(40, " more replicas have warnings"),

    // Why a member is not ready, or a host gets no replicas.
    /** The member knows no leader. */
    NO_LEADER(50, "it knows no leader"),
    /** One of the host's replicas is not ready. */
    AWAITS_REPLICA(51, "its replica of "),
    /** The host does not respond. */
    HOST_SILENT(52, "it does not answer"),
    /** The member has not been ready since its start. */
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
