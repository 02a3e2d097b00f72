package dev.coracle.internal.rpc;

/** The kinds of requests between members. The numbers are those on the wire. */
public final class CallKind {
    /** Who listens there? Answered with cluster, id and incarnation. */
    public static final int IDENTIFY = 1;

    /** May this id be used with this incarnation? Answered with nothing, once that is on disk. */
    public static final int CONFIRM_IDENTITY = 2;

    /** An id, and what else a node needs to join. */
    public static final int JOIN_TICKET = 3;

    /** Take a node in that has a ticket. */
    public static final int JOIN = 4;

    /** Replicate a command. */
    public static final int PROPOSE = 5;

    /** Note a member's address and incarnation. */
    public static final int ANNOUNCE = 6;

    /** Remove a member. */
    public static final int REMOVE = 7;

    /** End a joint configuration. */
    public static final int LEAVE_JOINT = 8;

    /** Hand leadership over. */
    public static final int TRANSFER = 9;

    /** Change the members as raftify does. */
    public static final int CHANGE_MEMBERS = 10;

    /** Open a client's session. Answered with its id. */
    public static final int OPEN_SESSION = 11;

    /** Replicate a command of a client's session. */
    public static final int PROPOSE_IN_SESSION = 12;

    /** Close a client's session. */
    public static final int CLOSE_SESSION = 13;

    /** Which dialect is spoken there? Answered with its name. */
    public static final int DIALECT = 14;

    /**
     * Which node joins there? Answered, by a node that will ask for its vote itself, with a {@code Joiner}. Versions that
     * must be added as voters at once do not know this kind.
     */
    public static final int IDENTIFY_JOINER = 15;

    /** Change the roles of members, or remove them, together. Unknown to versions without {@code MemberChanges}. */
    public static final int CHANGE_ROLES = 16;

    /** Hand out a snapshot for a backup, piece by piece. */
    public static final int BACKUP = 17;

    /** Replicate a command. Answered with the index of its entry, too. */
    public static final int PROPOSE_WITH_INDEX = 18;

    /** Wait until the state machine there has applied an index. Answered with nothing. */
    public static final int AWAIT_APPLIED = 19;

    /** Answer a question about the state. */
    public static final int QUERY = 20;

    /** Which members are there, and which one leads? Answered with a {@link MemberList}. */
    public static final int MEMBERS = 21;

    /** How are you? Answered with a {@code MemberReport}. */
    public static final int STATUS = 22;

    /** Take a snapshot of your state. Answered with its index. */
    public static final int SNAPSHOT = 23;

    private CallKind() {}
}
