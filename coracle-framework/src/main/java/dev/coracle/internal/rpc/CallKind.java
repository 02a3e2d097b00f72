package dev.coracle.internal.rpc;

/** The kinds of calls that a member serves. The numbers are part of the wire format. See also {@link Receiver}. */
public final class CallKind {
    /** Returns the receiver's {@link Identity}. */
    public static final int IDENTIFY = 1;

    /** Confirms that an id may be used with an incarnation. The reply is sent once that is durable, and may hold the receiver's id. */
    public static final int CONFIRM_IDENTITY = 2;

    /** Returns a ticket: an id and the other data that a node needs to join. */
    public static final int JOIN_TICKET = 3;

    /** Adds a node that has a ticket. */
    public static final int JOIN = 4;

    /** Replicates a command. */
    public static final int PROPOSE = 5;

    /** Records a member's address and incarnation. */
    public static final int ANNOUNCE = 6;

    /** Removes a member. */
    public static final int REMOVE = 7;

    /** Leaves a joint configuration. */
    public static final int LEAVE_JOINT = 8;

    /** Transfers leadership. */
    public static final int TRANSFER = 9;

    /** Changes the membership with raftify's semantics. */
    public static final int CHANGE_MEMBERS = 10;

    /** Opens a client session and returns its id. */
    public static final int OPEN_SESSION = 11;

    /** Replicates a command in a client session. */
    public static final int PROPOSE_IN_SESSION = 12;

    /** Closes a client session. */
    public static final int CLOSE_SESSION = 13;

    /** Returns the name of the receiver's dialect. */
    public static final int DIALECT = 14;

    /**
     * Returns the {@code Joiner} of a node that will request its own promotion to voter. Unknown to versions that must
     * be added as voters immediately.
     */
    public static final int IDENTIFY_JOINER = 15;

    /** Changes roles or removes members in one step. Unknown to versions without {@code MemberChanges}. */
    public static final int CHANGE_ROLES = 16;

    /** Starts a backup, or returns the next piece of its snapshot. */
    public static final int BACKUP = 17;

    /** Replicates a command and also returns its log index. */
    public static final int PROPOSE_WITH_INDEX = 18;

    /** Waits until the receiver has applied an index. The reply is empty. */
    public static final int AWAIT_APPLIED = 19;

    /** Runs a query on the leader's state machine. */
    public static final int QUERY = 20;

    /** Returns the members and the leader as a {@link MemberList}. */
    public static final int MEMBERS = 21;

    /** Returns the receiver's {@code MemberReport}. */
    public static final int STATUS = 22;

    /** Takes a snapshot on the receiver and returns its index. */
    public static final int SNAPSHOT = 23;

    /** Returns the receiver's version, and may close its way back to older ones. */
    public static final int VERSION = 50;

    /** Raises the version that the cluster requires. */
    public static final int REQUIRE_VERSION = 51;

    /** Prepares the receiver for a verification, or returns its progress and its state's digest. */
    public static final int DIGEST = 40;

    /** Pins what a verification compares, and writes its beginning. Refused only if the application's code has not begun. */
    public static final int TRY_PIN = 41;

    /**
     * Returns whether the receiver is empty or a member. The request is a flag: whether an empty receiver's reply may decide
     * that a cluster is founded.
     */
    public static final int PRESENCE = 60;

    /** Returns a host's {@link GroupLocations} for the names in the request. */
    public static final int LOCATE = 70;

    /** Returns a host's {@code HostStatus}. */
    public static final int HOST_STATUS = 71;

    /** Spreads the groups' leaders over the hosts, and returns how many have moved. A flag limits it to the assigned groups that the receiver leads. */
    public static final int BALANCE_LEADERS = 72;

    /** Starts the receiver's stopped replica of a group again. The reply is empty. */
    public static final int RESTART_REPLICA = 73;

    /** Removes a host whose files are gone. */
    public static final int REMOVE_LOST = 74;

    /** Returns the catalogue of a host's groups, after a linearizable read. */
    public static final int CATALOGUE = 75;

    /** {@link #BACKUP} for the hosted group whose name precedes the request. The reply is empty if it does not run there. */
    public static final int GROUP_BACKUP = 76;

    /** A step of a backup whose groups are cut at one moment. */
    public static final int GROUP_CUT = 77;

    /** Returns a host's {@code HostProfile}. */
    public static final int HOST_PROFILE = 90;

    /** Returns a {@code PlacementStatus}. */
    public static final int PLACEMENT = 91;

    /** Begins to move a replica from one host to another. The reply is empty. */
    public static final int MOVE_REPLICA = 92;

    /** Pauses or resumes the planning of moves. The reply is empty. */
    public static final int PAUSE_MOVES = 93;

    /** Creates a group, and replies when it takes commands. The reply is empty. */
    public static final int CREATE_GROUP = 94;

    /** Deletes a group or a set of shards, and returns whether there was one. */
    public static final int DELETE_GROUP = 95;

    /** Has the receiver's stopped replica of a group replaced by a fresh copy. The reply is empty. */
    public static final int REPAIR_REPLICA = 96;

    /** Plans or performs the recovery of a group, and returns a {@code GroupRecovery}. */
    public static final int RECOVER_GROUP = 97;

    /** Returns the {@code ReplicaFacts} of the receiver's replica of a group. */
    public static final int REPLICA_FACTS = 98;

    /** A step of a restore into a running cluster; see {@code RestoreStep}. */
    public static final int RESTORE = 99;

    /** Succeeds when a group's leader has proven that it leads. */
    public static final int AWAIT_LEADER = 100;

    /** Replicates a command with a key. */
    public static final int PROPOSE_WITH_KEY = 80;

    /** Hands over the messages of another group. */
    public static final int DELIVER = 81;

    /** An operator's request about the effects. */
    public static final int EFFECTS = 82;

    /** Returns the receiver's calendar time in milliseconds. */
    public static final int TIME = 83;

    private CallKind() {}
}
