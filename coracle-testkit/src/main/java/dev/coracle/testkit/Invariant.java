package dev.coracle.testkit;

/** The properties that must hold in every simulated run, no matter which faults are injected. */
public enum Invariant {
    /** Each term has at most one leader (§5.2). */
    ELECTION_SAFETY,
    /** A member votes for at most one candidate in a term, and remembers its term and vote across restarts (§5.2). */
    ONE_VOTE_A_TERM,
    /**
     * Each member id is only ever used with one data directory. No member runs with the same id on another directory.
     */
    ONE_DIRECTORY_AN_ID,
    /**
     * A member acknowledges an entry or casts a vote only when its disk would keep that entry or vote through a power
     * cut.
     */
    DURABLE_BEFORE_SAID,
    /** An entry counts as committed only when the disks of a majority would keep it through a power cut. */
    DURABLE_BEFORE_COMMITTED,
    /**
     * If two logs have an entry with the same index and term, those entries are identical. The earlier entries of the
     * two logs then have the same terms too (§5.3).
     */
    LOG_MATCHING,
    /** A leader has every committed entry (§5.4). */
    LEADER_COMPLETENESS,
    /** A member that restarts still has every entry, term and vote that was durable before. */
    NOTHING_FORGOTTEN,
    /**
     * A running member's term, commit index and applied index never decrease. A restarted member begins with a term and
     * a commit index that are at least as high as the values that it had stored on disk.
     */
    NEVER_BACK,
    /** All members apply the same commands in the same order, and get the same result for each command (§5.4.3). */
    STATE_MACHINE_SAFETY,
    /**
     * Snapshots that cover the same commands are identical on all members. This holds whether a member applied those
     * commands itself or got its state from the leader's snapshot.
     */
    SNAPSHOTS_ALIKE,
    /** A member's queues, pending requests and outstanding disk writes do not grow without bound. */
    BOUNDED,
    /**
     * No member gets into a busy loop, in which it always has more work to do and so keeps simulated time from
     * advancing.
     */
    TIME_PASSES,
    /** Every request succeeds or fails by its deadline; none hangs. */
    EVERY_REQUEST_ENDS,
    /** None of the internal consistency checks in a member's own code fails. */
    OWN_INVARIANTS,
    /**
     * A member that is started on an outdated copy of its data directory must stop. This is required only if the
     * cluster can know that the copy is outdated. The cluster can know if, after the copy was made, the member ran on
     * the original directory and was seen by another member that is still running.
     */
    COPIES_REFUSED,
    /** No member rejects its files as damaged unless a fault has damaged them. */
    SOUND_DISK_ACCEPTED,
    /** After all faults have ended, all members run, catch up and answer requests within {@link Simulation#CALM}. */
    RECOVERY,
    /**
     * The history of the clients' operations is linearizable. Stale reads may see older states, but only states that
     * really existed.
     */
    LINEARIZABILITY,
    /** The simulation's own code throws no unexpected exception. */
    SIMULATION,
    /**
     * A client can trust the reported outcome of a command. If success is reported, the command is applied exactly
     * once. If the command is reported to have certainly not taken effect, it is never applied.
     */
    CERTAINTY,
    /**
     * A backup, or a snapshot taken on request, contains every command that was acknowledged before the backup or
     * snapshot was requested.
     */
    BACKUP_COMPLETE,
    /** After a restart, a member's log has at most one configuration change after its commit index. */
    ONE_PENDING_CHANGE,
    /**
     * The cluster changes its set of voters only when a majority of the new voter set has stored all entries committed
     * so far. A member that the change promotes to voter must also have stored all those entries.
     */
    NEW_VOTERS_STORE,
    /**
     * Separate clusters never get mixed up: a request meant for one cluster is never served by another. Also, a member
     * that has lost its disk may found a new cluster by mistake. That member must stop permanently as soon as a member
     * of the original cluster contacts it.
     */
    CLUSTERS_APART,
    /**
     * While a majority is healthy and connected, a write succeeds within 20 election timeouts, whatever faults the
     * other members have.
     */
    MAJORITY_SERVES,
    /**
     * If the state machine's {@code apply} method throws, the member stops and reports the log index of the offending
     * command. The operator can then configure the members to skip that log index. After that, no member applies the
     * command, even if a client sends the command again.
     */
    SKIPPED_ONCE,
    /**
     * {@code Raft.verify} compares the members' states at a point in the log that covers all commands acknowledged
     * before {@code verify} was called. It never reports a difference between states that are equal.
     */
    EQUAL_STATES_VERIFY,
    /**
     * No member has to apply a log entry that needs a newer version of the application, or of Coracle's features, than
     * the member has. At each log index, all members agree on which Coracle features the whole cluster supports, and
     * the command there needs no others.
     */
    VERSIONS_SUFFICE,
    /**
     * At any time, at most one client believes that it holds a given lock. This is not required if a clock jumps, if
     * someone deletes the store key that represents the held lock, or if the cluster is restored to an older state.
     */
    ONE_VALID_HOLD,
    /**
     * Each holder of a lock gets a higher fencing token than the previous holder. Also, once the lock has a new holder,
     * the store rejects any write that is conditional on the previous holder still owning the lock. Tokens may fall in
     * one case only: when the cluster is restored from a backup on a host whose wall clock is behind.
     */
    TOKENS_RISE,
    /**
     * A lock becomes available again within a fixed time after its holder dies, or after a client abandons an attempt
     * to acquire the lock.
     */
    LOCKS_BECOME_FREE,
    /** A watch on keys of the store reports every change of those keys exactly once, and in order. */
    WATCHES_COMPLETE,
    /** A key with a TTL or a lease is removed after its time has run out, and never earlier. */
    KEYS_EXPIRE,
    /**
     * The store's API behaves as documented when it throws an exception, interrupts a thread, or reports that a lock
     * was lost.
     */
    STORE_CONTRACT,
    /**
     * A member uses an on-disk state machine only while the state machine is open. The member closes the state machine
     * exactly once, and first closes all snapshots and digests that it took from the state machine.
     */
    OPEN_BEFORE_USE,
    /**
     * A member with an in-memory state machine never receives or starts from a checkpoint, which is the snapshot format
     * of on-disk state machines.
     */
    NO_CHECKPOINT_ON_HEAP,
    /**
     * After all faults have ended, a member with an on-disk state machine keeps only one checkpoint (snapshot of its
     * state), and no leftover files of other checkpoints.
     */
    ONE_CHECKPOINT_KEPT,
    /**
     * Snapshots need only a bounded amount of disk space. A member can receive a snapshot if its disk has room for two
     * copies of the state machine's state. After all faults have ended, a member keeps only one snapshot.
     */
    ROOM_SUFFICES,
    /**
     * One harmful request cannot take down the cluster. If the application code that handles the request hangs, at most
     * one member is blocked. If that code throws, no member stops. If a query crashes the process that runs it, at most
     * two members die, or at most one if the client does not resend unanswered queries.
     */
    HARM_STAYS_LOCAL,
    /**
     * After a change of leader, clients can acquire and release locks again at about the time when ordinary writes
     * succeed again. Clients do not have to wait for a lock's lease to expire.
     */
    LOCKS_FOLLOW_THE_LEADER,
    /**
     * The data in a store never outgrows the members' JVM heaps. The leader limits the size of the data according to
     * the smallest heap that it knows of. A full store still lets clients delete keys, and afterwards accepts new data
     * again.
     */
    STATE_FITS_HEAPS,
    /**
     * While a client validly holds the write lock of a read-write lock, no other client validly holds its read lock or
     * its write lock. The exceptions are those of {@link #ONE_VALID_HOLD}.
     */
    WRITERS_ARE_ALONE,
    /**
     * A semaphore never has more valid holds than permits, and all its holders agree on the number of permits. The
     * exceptions are those of {@link #ONE_VALID_HOLD}.
     */
    PERMITS_SUFFICE,
    /** A request for a lock or a permit leaves no key behind when its future is cancelled, at whatever moment. */
    CANCELLING_FREES,
    /**
     * An operator frees only the hold whose token is named. A connected holder notices that in time, and keeps its other
     * locks.
     */
    FREED_HOLDS_END,
    /** Hosts never give a group's id or cluster id, a replica's key in the log, or a member id a second meaning. */
    NUMBERS_USED_ONCE,
    /** A request is served only by the group that it was sent to, and a key always selects the same shard. */
    REQUESTS_REACH_THEIR_GROUP,
    /** A replica that is closed, whose state machine fails or whose files are damaged does not stop its host or another replica. */
    REPLICAS_FAIL_ALONE,
    /** After all faults have ended, hosts that are asked to balance their leaders lead equally many groups, give or take one. */
    LEADERS_SPREAD,
    /**
     * A running member does not stop because its log or its list of members finds the disk full. It may stop if the disk gets
     * full just while the log reserves space behind records that are not synced.
     */
    FULL_DISKS_WAIT,

    /** An operator who stops a host only when {@code canStop} allows it, or only when all are ready, never leaves a working group without its majority. */
    MAINTENANCE_KEEPS_MAJORITY,

    /**
     * After all faults have ended, a rolling restart or replacement that waits for readiness and {@code canStop} comes to an end,
     * also beside a group that has stopped.
     */
    MAINTENANCE_ENDS,

    /** The reports of hosts never show a group as healthy that has long been without a leader. */
    TROUBLE_IS_REPORTED,

    /** A process whose own member has a hanging or full disk still gets its turns and its events, and learns of lost holds. */
    STALLED_MEMBER_BLOCKS_NOBODY,

    /** Each event of an applied command arrives, in order. A repetition has its first id, and ids rise even across a restore. */
    EVENTS_ARRIVE_IN_ORDER,

    /** A restored cluster publishes nothing until it is told to. */
    RESTORED_EVENTS_WAIT,

    /** A timer fires once, not before its time and not before an earlier one, unless it was cancelled or replaced. */
    TIMERS_FIRE_ONCE,

    /** Each message is either applied or returned, once and in order, also in a cluster that was restored from a backup of hosts. */
    MESSAGES_APPLY_ONCE,

    /** A command with a key is applied once, and each repetition gets the first outcome. */
    KEYS_APPLY_ONCE,

    /** A group whose effects cannot be carried out refuses commands at its limit. */
    EFFECTS_BOUNDED,

    /** After the faults, all pending effects are carried out, also in a ring of full groups. */
    EFFECTS_COMPLETE,

    /** A voter leaves a group only while as many others vote as the group should have replicas, unless there were too few hosts. */
    MOVES_ADD_FIRST,

    /** After the faults, each group has its number of replicas, the hosts' shares are even, and nothing moves any more. */
    PLACEMENT_SETTLES,

    /** With three zones, each group with a number of replicas goes on without any one of them, also during moves. */
    ZONES_ARE_DISPENSABLE,

    /** A host keeps no files of a replica that has moved away, or whose group was deleted. */
    MOVES_LEAVE_NOTHING,

    /** A group acknowledges nothing once a successor has its name, or it has been recovered. */
    ENDED_GROUPS_ARE_SILENT,

    /** No client reaches a successor of its group. No message is applied twice, or returned by a group that keeps it. */
    SUCCESSORS_ARE_APART,

    /** A group that was created or restored at run time keeps what it has acknowledged, and each message arrives or is returned. */
    CREATED_GROUPS_KEEP_ALL,

    /** A leader whose calendar is far from the majority's gives no entry its time, and hands over. */
    MAJORITY_TIME,

    /** The money of a bank is exact and each event arrives, or else an operation or the status has said what is missing. */
    LOSSES_ARE_REPORTED,

    /** A move begins only if the group's snapshot fits into the heap and the disk of its target. */
    MOVES_FIT,

    /** A host gives up an arriving replica that is larger than estimated, before its heap is full. */
    HEAPS_KEEP_ROOM
}
