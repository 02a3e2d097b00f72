package dev.coracle.internal.rpc;

import java.util.Arrays;

/** The kinds of calls that a member serves. The numbers are part of the wire format. See also {@link Receiver}. */
public enum CallKind {
    /** Returns the receiver's {@link Identity}. */
    IDENTIFY(1, Role.MEMBER, Purpose.OPERATION),

    /** Confirms that an id may be used with an incarnation. The reply is sent once that is durable, and may hold the receiver's id. */
    CONFIRM_IDENTITY(2, Role.MEMBER, Purpose.OPERATION),

    /** Returns a ticket: an id and the other data that a node needs to join. */
    JOIN_TICKET(3, Role.MEMBER, Purpose.OPERATION),

    /** Adds a node that has a ticket. */
    JOIN(4, Role.MEMBER, Purpose.MEMBER_CHANGE),

    /** Replicates a command. */
    PROPOSE(5, Role.CLIENT, Purpose.COMMAND),

    /** Records a member's address and incarnation. */
    ANNOUNCE(6, Role.MEMBER, Purpose.MEMBER_CHANGE),

    /** Removes a member. */
    REMOVE(7, Role.ADMINISTRATOR, Purpose.MEMBER_CHANGE),

    /** Leaves a joint configuration. */
    LEAVE_JOINT(8, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Transfers leadership. */
    TRANSFER(9, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Changes the membership with raftify's semantics. */
    CHANGE_MEMBERS(10, Role.MEMBER, Purpose.MEMBER_CHANGE),

    /** Opens a client session and returns its id. */
    OPEN_SESSION(11, Role.CLIENT, Purpose.STATE_ACCESS),

    /** Replicates a command in a client session. */
    PROPOSE_IN_SESSION(12, Role.CLIENT, Purpose.COMMAND),

    /** Closes a client session. */
    CLOSE_SESSION(13, Role.CLIENT, Purpose.CLEANUP),

    /** Returns the name of the receiver's dialect. */
    DIALECT(14, Role.CLIENT, Purpose.OPERATION),

    /**
     * Returns the {@code Joiner} of a node that will request its own promotion to voter. Unknown to versions that must
     * be added as voters immediately.
     */
    IDENTIFY_JOINER(15, Role.MEMBER, Purpose.OPERATION),

    /** Changes roles or removes members in one step. Unknown to versions without {@code MemberChanges}. */
    CHANGE_ROLES(16, Role.ADMINISTRATOR, Purpose.MEMBER_CHANGE),

    /** Starts a backup, or returns the next piece of its snapshot. */
    BACKUP(17, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Replicates a command and also returns its log index. */
    PROPOSE_WITH_INDEX(18, Role.CLIENT, Purpose.COMMAND),

    /** Waits until the receiver has applied an index. The reply is empty. */
    AWAIT_APPLIED(19, Role.CLIENT, Purpose.PRECONDITION),

    /** Runs a query on the leader's state machine. */
    QUERY(20, Role.CLIENT, Purpose.STATE_ACCESS),

    /** Returns the members and the leader as a {@link MemberList}. */
    MEMBERS(21, Role.CLIENT, Purpose.OPERATION),

    /** Returns the receiver's {@code MemberReport}. */
    STATUS(22, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Takes a snapshot on the receiver and returns its index. */
    SNAPSHOT(23, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Returns the {@code Shape} of the leader's results, to a caller that has met unknown components. */
    RESULT_SHAPE(24, Role.CLIENT, Purpose.PRECONDITION),
    /** Prepares the receiver for a verification, or returns its progress and its state's digest. */
    DIGEST(40, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Pins what a verification compares, and writes its beginning. Refused only if the application's code has not begun. */
    TRY_PIN(41, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Returns the receiver's version, and may close its way back to older ones. */
    VERSION(50, Role.MEMBER, Purpose.OPERATION),

    /** Raises the version that the cluster requires. */
    REQUIRE_VERSION(51, Role.CLIENT, Purpose.PRECONDITION),

    /**
     * Returns whether the receiver is empty or a member. The request is a flag: whether an empty receiver's reply may decide
     * that a cluster is founded.
     */
    PRESENCE(60, Role.MEMBER, Purpose.OPERATION),

    /** Returns a host's {@link GroupLocations} for the names in the request. */
    LOCATE(70, Role.CLIENT, Purpose.OPERATION),

    /** Returns a host's {@code HostStatus}. */
    HOST_STATUS(71, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Spreads the groups' leaders over the hosts, and returns how many have moved. A flag limits it to the assigned groups that the receiver leads. */
    BALANCE_LEADERS(72, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Starts the receiver's stopped replica of a group again. The reply is empty. */
    RESTART_REPLICA(73, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Removes a host whose files are gone. */
    REMOVE_LOST(74, Role.ADMINISTRATOR, Purpose.MEMBER_CHANGE),

    /** Returns the catalogue of a host's groups, after a linearizable read. */
    CATALOGUE(75, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** {@link #BACKUP} for the hosted group whose name precedes the request. The reply is empty if it does not run there. */
    GROUP_BACKUP(76, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** A step of a backup whose groups are cut at one moment. */
    GROUP_CUT(77, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Replicates a command with a key. */
    PROPOSE_WITH_KEY(80, Role.CLIENT, Purpose.COMMAND),

    /** Hands over the messages of another group. */
    DELIVER(81, Role.MEMBER, Purpose.COMMAND),

    /** An operator's request about the effects. */
    EFFECTS(82, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Returns the receiver's calendar time in milliseconds, and whether a majority has agreed with that calendar. */
    TIME(83, Role.MEMBER, Purpose.OPERATION),

    /** Waits like {@link #AWAIT_APPLIED}, and returns since when the receiver's effects agree with the log; see {@code ChangeVote}. */
    AGREEMENT(86, Role.MEMBER, Purpose.OPERATION),

    /** Returns a host's {@code HostProfile}. */
    HOST_PROFILE(90, Role.MEMBER, Purpose.OPERATION),

    /** Returns a {@code PlacementStatus}. */
    PLACEMENT(91, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Begins to move a replica from one host to another. The reply is empty. */
    MOVE_REPLICA(92, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Undoes a group's move. The reply is empty. */
    CANCEL_MOVE(112, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Pauses or resumes the planning of moves. The reply is empty. */
    PAUSE_MOVES(93, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Creates a group, and replies when it takes commands. The reply is empty. */
    CREATE_GROUP(94, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Deletes a group or a set of shards, and returns a {@code DeletionReport}. */
    DELETE_GROUP(95, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Has the receiver's stopped replica of a group replaced by a fresh copy. The reply is empty. */
    REPAIR_REPLICA(96, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Plans or performs the recovery of a group, and returns a {@code GroupRecovery}. */
    RECOVER_GROUP(97, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Returns the {@code ReplicaFacts} of the receiver's replica of a group. */
    REPLICA_FACTS(98, Role.MEMBER, Purpose.OPERATION),

    /** A step of a restore into a running cluster; see {@code RestoreStep}. */
    RESTORE(99, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Succeeds when a group's leader has proven that it leads. */
    AWAIT_LEADER(100, Role.MEMBER, Purpose.OPERATION),

    /** A question about a group's effects; see {@code InquiryTask}. */
    INQUIRE_EFFECTS(110, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Finds or accepts the gaps in the messages between all groups, and returns a {@code GapReport}. */
    GAPS(111, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** The catalogue as the receiver has applied it, for a backup without a majority of the hosts. */
    KNOWN_CATALOGUE(120, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Tells or asks when the last backup was completed; see {@code BackupRecorder}. */
    LAST_BACKUP(127, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** A call to the leader's {@code DecidingStateMachine}, which decodes it on the applier. */
    CALL_MACHINE(84, Role.CLIENT, Purpose.STATE_ACCESS),

    /** The same from an operator. */
    ADMINISTER_MACHINE(85, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Stands for every number that this version does not know. Never sent. */
    UNKNOWN(0, Role.MEMBER, Purpose.OPERATION);

    /** What a caller's certificate must grant. Each role may also make the calls of the roles before it. */
    public enum Role {
        CLIENT,
        ADMINISTRATOR,
        MEMBER
    }

    private enum Purpose {
        /** Is needed to join or to operate a cluster. */
        OPERATION,
        /** An operation that adds, removes or changes a member. */
        MEMBER_CHANGE,
        /** Carries commands of the application. */
        COMMAND,
        /** Uses the replicated state without a command of the application. */
        STATE_ACCESS,
        /** Frees replicated state that would also expire. */
        CLEANUP,
        /** Waits for, or brings about, what the application's next request needs. */
        PRECONDITION
    }

    private static final CallKind[] BY_NUMBER = byNumber();

    private final int number;
    private final Role role;
    private final Purpose purpose;

    CallKind(int number, Role role, Purpose purpose) {
        this.number = number;
        this.role = role;
        this.purpose = purpose;
    }

    private static CallKind[] byNumber() {
        int highest = Arrays.stream(values()).mapToInt(CallKind::number).max().orElseThrow();
        CallKind[] kinds = new CallKind[highest + 1];
        Arrays.fill(kinds, UNKNOWN);
        for (CallKind kind : values()) {
            kinds[kind.number] = kind;
        }
        return kinds;
    }

    /** Returns the kind with a number from the wire, or {@link #UNKNOWN}. */
    public static CallKind of(int number) {
        return number >= 0 && number < BY_NUMBER.length ? BY_NUMBER[number] : UNKNOWN;
    }

    public int number() {
        return number;
    }

    public Role role() {
        return role;
    }

    /** Whether the call is served even when clients have used up their share of the port. */
    public boolean isEssential() {
        return purpose == Purpose.OPERATION || purpose == Purpose.MEMBER_CHANGE;
    }

    /** Whether the call carries commands, which the application's code decodes and checks. */
    public boolean isCommand() {
        return purpose == Purpose.COMMAND;
    }

    public boolean changesMembers() {
        return purpose == Purpose.MEMBER_CHANGE;
    }

    /** Whether a client uses the call to reach a group's state machine or its sessions. */
    public boolean isClientAccessToState() {
        return role == Role.CLIENT
                && (purpose == Purpose.COMMAND || purpose == Purpose.STATE_ACCESS || purpose == Purpose.CLEANUP);
    }

    /** Whether a replica that is being moved sends the caller to another one, since it may stop before it knows the outcome. */
    public boolean needsSettledReplica() {
        return purpose == Purpose.COMMAND || purpose == Purpose.STATE_ACCESS;
    }
}
