package dev.coracle.internal.requests.rpc;

import java.util.Arrays;

/** The types of RPC that a member serves. The numbers are part of the wire format. See also {@link ReceiverIdCheck}. */
public enum CallKind {
    /** Returns the receiver's {@link RemoteMemberIdentity}. */
    IDENTIFY(1, Role.MEMBER, Purpose.OPERATION),

    /**
     * Asks the receiver to confirm that a member ID belongs to a given data directory ID (incarnation). The receiver
     * responds once it has durably recorded the pair.
     */
    CONFIRM_IDENTITY(2, Role.MEMBER, Purpose.OPERATION),

    /** Returns a join ticket, which holds the member ID and the other data that a node needs to join the cluster. */
    JOIN_TICKET(3, Role.MEMBER, Purpose.OPERATION),

    /** Adds a node to the cluster, after the node has reserved its member ID with {@code JOIN_TICKET}. */
    JOIN(4, Role.MEMBER, Purpose.MEMBER_CHANGE),

    /** Replicates a command. */
    PROPOSE(5, Role.CLIENT, Purpose.COMMAND),

    /** Records a member's address and data directory ID in the Raft log. */
    ANNOUNCE(6, Role.MEMBER, Purpose.MEMBER_CHANGE),

    /** Removes a member. */
    REMOVE(7, Role.ADMINISTRATOR, Purpose.MEMBER_CHANGE),

    /** Leaves a joint configuration. */
    LEAVE_JOINT(8, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Transfers leadership. */
    TRANSFER(9, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Adds or removes members in the same way as the ChangeConfig call of raftify, a Rust Raft library. */
    CHANGE_MEMBERS(10, Role.MEMBER, Purpose.MEMBER_CHANGE),

    /** Opens a client session and returns its ID. */
    OPEN_SESSION(11, Role.CLIENT, Purpose.STATE_ACCESS),

    /** Replicates a command in a client session. */
    PROPOSE_IN_SESSION(12, Role.CLIENT, Purpose.COMMAND),

    /** Closes a client session. */
    CLOSE_SESSION(13, Role.CLIENT, Purpose.CLEANUP),

    /** Returns the name of the receiver's wire protocol ({@code Dialect}). */
    DIALECT(14, Role.CLIENT, Purpose.OPERATION),

    /**
     * Asks a joining node for its {@code JoiningNodeInfo}. The node joins as a learner, and requests its own promotion.
     */
    IDENTIFY_JOINER(15, Role.MEMBER, Purpose.OPERATION),

    /**
     * Changes roles or removes members in one configuration change.
     */
    CHANGE_ROLES(16, Role.ADMINISTRATOR, Purpose.MEMBER_CHANGE),

    /** Starts a backup, or returns the next chunk of the backup's snapshot. */
    BACKUP(17, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Replicates a command and also returns its log index. */
    PROPOSE_WITH_INDEX(18, Role.CLIENT, Purpose.COMMAND),

    /** Waits until the receiver has applied the log up to a given index. The response is its priority as a leader. */
    AWAIT_APPLIED(19, Role.CLIENT, Purpose.PRECONDITION),

    /** Runs a query on the leader's state machine. */
    QUERY(20, Role.CLIENT, Purpose.STATE_ACCESS),

    /** Returns the members and the leader as a {@link MemberList}, and on request the {@link MemberAttributes}. */
    MEMBERS(21, Role.CLIENT, Purpose.OPERATION),

    /** Returns the receiver's status as a {@code MemberReport}. */
    STATUS(22, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Takes a snapshot on the receiver and returns its index. */
    SNAPSHOT(23, Role.ADMINISTRATOR, Purpose.OPERATION),

    /**
     * Returns the {@code CodecSchema} of the leader's results. A caller requests it after receiving a result with
     * fields that the caller does not know. A longer request returns the schema of all codecs; see {@code FetchSchemaTask}.
     */
    RESULT_SHAPE(24, Role.CLIENT, Purpose.PRECONDITION),
    /** Runs a query like {@link #QUERY}, but lets the leader rely on its lease. */
    LEASE_QUERY(25, Role.CLIENT, Purpose.STATE_ACCESS),
    /** Runs a query like {@link #QUERY}. The request begins with the sender's {@link FollowerTerm}. */
    FOLLOWER_QUERY(26, Role.MEMBER, Purpose.STATE_ACCESS),

    /** Sends the schema of the sender's commands, and returns the receiver's. See {@code CommandSchemaGate}. */
    EXCHANGE_SCHEMA(27, Role.MEMBER, Purpose.OPERATION),

    /** Requests a member's Raft status in raftify's JSON format. */
    DEBUG_STATE(28, Role.ADMINISTRATOR, Purpose.OPERATION),
    /**
     * Performs a step of a verification, which compares the members' states. The request either prepares the receiver
     * for the verification, or asks for the receiver's progress and the digest of its state.
     */
    DIGEST(40, Role.ADMINISTRATOR, Purpose.OPERATION),

    /**
     * Tests whether the receiver's state machine can capture its state and start to serialize it. This test runs before
     * all members are asked to serialize their states for comparison. If the call is refused, no application code has
     * run.
     */
    TRY_PIN(41, Role.ADMINISTRATOR, Purpose.OPERATION),

    /**
     * Returns the receiver's version. The request may also ask the receiver to record a minimum version in its data
     * directory, which prevents a later rollback below that version.
     */
    VERSION(50, Role.MEMBER, Purpose.OPERATION),

    /** Raises the minimum version that the cluster requires of its members. */
    REQUIRE_VERSION(51, Role.CLIENT, Purpose.PRECONDITION),

    /**
     * Asks whether the receiver's data directory is empty, or already belongs to a cluster. Used while bootstrapping. A
     * flag in the request says whether this is the final check, after which the caller may bootstrap a cluster that
     * includes the receiver.
     */
    PRESENCE(60, Role.MEMBER, Purpose.OPERATION),
    /** Asks which of the given members the receiver can reach. See {@code ReachabilityProbe}. */
    PROBE_MEMBERS(61, Role.MEMBER, Purpose.OPERATION),

    /** Returns the {@code GroupLocations} that a host knows for the group names in the request. */
    LOCATE(70, Role.CLIENT, Purpose.OPERATION),

    /** Returns a host's {@code HostStatus}. */
    HOST_STATUS(71, Role.ADMINISTRATOR, Purpose.OPERATION),

    /**
     * Balances the groups' leaders across the hosts, and returns the number of leaders moved. If a flag in the request
     * is set, the receiver considers only the groups that it leads, and skips those that run on every host.
     */
    BALANCE_LEADERS(72, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Restarts the receiver's stopped replica of a group. The response is empty. */
    RESTART_REPLICA(73, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Removes a host that has permanently lost its data. */
    REMOVE_LOST(74, Role.ADMINISTRATOR, Purpose.MEMBER_CHANGE),

    /** Returns the cluster's list of groups and their metadata, after a linearizable read. */
    CATALOGUE(75, Role.ADMINISTRATOR, Purpose.OPERATION),

    // The number 76 is retired, and must not be reused.

    /** Performs one step of taking a consistent backup of several groups. See {@code ConsistentBackupRequest}. */
    GROUP_CUT(77, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Replicates a command that has an idempotency key. */
    PROPOSE_WITH_KEY(80, Role.CLIENT, Purpose.COMMAND),

    /** Delivers messages sent by another group. */
    DELIVER(81, Role.MEMBER, Purpose.COMMAND),

    /** Performs an operator's request concerning a group's effects (events, timers and messages). */
    EFFECTS(82, Role.ADMINISTRATOR, Purpose.OPERATION),

    /**
     * Returns the receiver's wall-clock time in milliseconds, and whether a majority of the members' clocks was found
     * to agree with the receiver's.
     */
    TIME(83, Role.MEMBER, Purpose.OPERATION),

    /**
     * Asks whether the receiver's effects (events, messages and timers) match the checksums that the leader wrote to
     * the log. The receiver first waits until it has applied a given index. It then returns the index after which all
     * checksums matched. See {@code ChecksumMismatchResolver}.
     */
    AGREEMENT(86, Role.MEMBER, Purpose.OPERATION),

    /**
     * Returns the information that is needed to place replicas on the receiving host, such as its zone and capacity, as
     * a {@code HostPlacementInfo}.
     */
    HOST_PROFILE(90, Role.MEMBER, Purpose.OPERATION),

    /** Returns which hosts run each group, and which replicas are being moved, as a {@code PlacementStatus}. */
    PLACEMENT(91, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Starts moving a replica from one host to another. The response is empty. */
    MOVE_REPLICA(92, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Cancels the move of a group's replica. The response is empty. */
    CANCEL_MOVE(112, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Pauses or resumes the planning of replica moves. The response is empty. */
    PAUSE_MOVES(93, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Creates a group, and responds once the group accepts commands. The response is empty. */
    CREATE_GROUP(94, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Deletes a group or a set of shards, and returns a {@code DeletionReport}. */
    DELETE_GROUP(95, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Replaces the receiver's stopped replica of a group with a fresh copy. The response is empty. */
    REPAIR_REPLICA(96, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Rebuilds a group from a surviving replica, or only plans to. Returns a {@code GroupRecovery}. */
    RECOVER_GROUP(97, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Returns the {@code ReplicaRecoveryInfo} of the receiver's replica of a group. */
    REPLICA_FACTS(98, Role.MEMBER, Purpose.OPERATION),

    /** Performs one step of restoring a backup into a running cluster. See {@code RestoreStep}. */
    RESTORE(99, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Waits until a group's leader has confirmed its leadership. */
    AWAIT_LEADER(100, Role.MEMBER, Purpose.OPERATION),

    /** Queries the state of a group's pending events, messages and timers. See {@code EffectQueryTask}. */
    INQUIRE_EFFECTS(110, Role.ADMINISTRATOR, Purpose.OPERATION),

    /**
     * Reports gaps in the messages between groups, or tells the groups to continue despite the gaps. A gap means that
     * sender and recipient disagree about the last message delivered, for example after a restore. The response is a
     * {@code GapReport}.
     */
    GAPS(111, Role.ADMINISTRATOR, Purpose.OPERATION),

    /**
     * Returns the receiver's local, possibly stale copy of the cluster's catalogue of groups. Used for a backup when no
     * majority of the hosts is available.
     */
    KNOWN_CATALOGUE(120, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Records or returns the completion time of the last backup. See {@code LastBackupTimeRecorder}. */
    LAST_BACKUP(127, Role.ADMINISTRATOR, Purpose.OPERATION),

    /**
     * Passes a request to the leader's {@code DecidingStateMachine}. The request is decoded on the state machine's
     * thread.
     */
    CALL_MACHINE(84, Role.CLIENT, Purpose.STATE_ACCESS),

    /**
     * Calls the leader's {@code DecidingStateMachine} like {@link #CALL_MACHINE}, but requires the administrator role.
     */
    ADMINISTER_MACHINE(85, Role.ADMINISTRATOR, Purpose.OPERATION),

    /** Represents any RPC number that this version does not know. Never sent. */
    UNKNOWN(0, Role.MEMBER, Purpose.OPERATION);

    /**
     * The role that a caller's certificate must grant for a call. Each role includes the permissions of the roles
     * declared before it.
     */
    public enum Role {
        CLIENT,
        ADMINISTRATOR,
        MEMBER
    }

    private enum Purpose {
        /** A call that is needed to join or operate a cluster. */
        OPERATION,
        /** An operation that adds, removes or changes a member. */
        MEMBER_CHANGE,
        /** A call that carries application commands. */
        COMMAND,
        /** A call that uses the replicated state but carries no application command. */
        STATE_ACCESS,
        /** A call that frees replicated state before it expires, for example by closing a client session. */
        CLEANUP,
        /**
         * A call that prepares for the application's next request, for example by waiting for a log index or by raising
         * the cluster's required version.
         */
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

    /** Returns the RPC type with the given wire number, or {@link #UNKNOWN}. */
    public static CallKind of(int number) {
        return number >= 0 && number < BY_NUMBER.length ? BY_NUMBER[number] : UNKNOWN;
    }

    public int number() {
        return number;
    }

    public Role role() {
        return role;
    }

    public boolean isQuery() {
        return this == QUERY || this == LEASE_QUERY || this == FOLLOWER_QUERY;
    }

    /** Returns whether a member serves this call even when it is refusing ordinary client calls because of overload. */
    public boolean isEssential() {
        return purpose == Purpose.OPERATION || purpose == Purpose.MEMBER_CHANGE;
    }

    /** Returns whether the call carries commands, which application code must decode and check. */
    public boolean isCommand() {
        return purpose == Purpose.COMMAND;
    }

    /** Returns whether the call carries values of the application's command and result codecs. */
    public boolean usesCodecs() {
        return isCommand() || isQuery();
    }

    public boolean changesMembers() {
        return purpose == Purpose.MEMBER_CHANGE;
    }

    /** Returns whether the call is an application's access to a group's state machine or its sessions. */
    public boolean isClientAccessToState() {
        return (role == Role.CLIENT || isQuery())
                && (purpose == Purpose.COMMAND || purpose == Purpose.STATE_ACCESS || purpose == Purpose.CLEANUP);
    }

    /**
     * Returns whether this call should avoid a replica that is being moved to another host. Such a replica might stop
     * before it learns the call's outcome.
     */
    public boolean needsSettledReplica() {
        return purpose == Purpose.COMMAND || purpose == Purpose.STATE_ACCESS;
    }
}
