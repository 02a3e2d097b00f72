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
     * Snapshots need only a bounded amount of disk space. A member can receive a snapshot if its disk has space for two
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
    /** Canceling the future of a lock or permit request, at any moment, leaves no key behind in the store. */
    CANCELLING_FREES,
    /**
     * When an operator force-releases a lock, only the hold with the given fencing token ends. A connected holder
     * notices the loss in time, and keeps its other locks.
     */
    FREED_HOLDS_END,
    /** Hosts never reuse a group ID, a group's cluster ID, a replica's key in the shared log, or a member ID. */
    NUMBERS_USED_ONCE,
    /** A request is served only by the group that it was sent to, and a key always selects the same shard. */
    REQUESTS_REACH_THEIR_GROUP,
    /** A replica that is closed, whose state machine fails or whose files are damaged does not stop its host or another replica. */
    REPLICAS_FAIL_ALONE,
    /**
     * After all faults have ended, balancing the leaders leaves every host leading the same number of groups, give or
     * take one.
     */
    LEADERS_SPREAD,
    /**
     * A running member does not stop because the disk is full when it writes its log or its member list. The one
     * exception is a disk that fills up while the log is preallocating space after records that are not yet synced.
     */
    FULL_DISKS_WAIT,

    /**
     * A working group never loses its majority if the operator stops a host only when {@code canStop} allows it, or
     * only when all hosts are ready.
     */
    MAINTENANCE_KEEPS_MAJORITY,

    /**
     * After all faults have ended, a rolling restart or replacement that waits for readiness and {@code canStop}
     * eventually finishes, even if one group has stopped.
     */
    MAINTENANCE_ENDS,

    /** The hosts' status reports never show a group as healthy if it has been without a leader for a long time. */
    TROUBLE_IS_REPORTED,

    /**
     * A process whose own member has a hanging or full disk still acquires locks, receives watch events, and learns
     * when it has lost a lock.
     */
    STALLED_MEMBER_BLOCKS_NOBODY,

    /**
     * Every event that an applied command emitted is published, in order. A redelivered event keeps its ID, and IDs
     * increase even across a restore.
     */
    EVENTS_ARRIVE_IN_ORDER,

    /** A cluster that was restored from a backup publishes no events until its publishers are released. */
    RESTORED_EVENTS_WAIT,

    /**
     * A timer fires exactly once unless it was canceled or replaced. It never fires before its due time, or before a
     * timer that is due earlier.
     */
    TIMERS_FIRE_ONCE,

    /**
     * Each message between groups is either applied or returned to its sender, exactly once and in order, even after a
     * restore from a backup of hosts.
     */
    MESSAGES_APPLY_ONCE,

    /** A command with an idempotency key is applied only once, and each retry receives the original outcome. */
    KEYS_APPLY_ONCE,

    /** A group that cannot deliver its events and messages rejects new commands when the backlog reaches its limit. */
    EFFECTS_BOUNDED,

    /**
     * After all faults have ended, all pending events, timers and messages are processed, even if groups at their
     * backlog limit send to each other in a cycle.
     */
    EFFECTS_COMPLETE,

    /**
     * A move adds the new replica before it removes the old one. A voter leaves a group only if the remaining voters
     * meet the configured number of replicas, unless there were too few hosts.
     */
    MOVES_ADD_FIRST,

    /**
     * After all faults have ended, each group has its configured number of replicas, the replicas are spread evenly
     * across the hosts, and no more replicas move.
     */
    PLACEMENT_SETTLES,

    /**
     * With three zones, each group that has a configured number of replicas survives the loss of any one zone, even
     * while replicas are being moved.
     */
    ZONES_ARE_DISPENSABLE,

    /** A host deletes all files of a replica that has moved to another host, or whose group was deleted. */
    MOVES_LEAVE_NOTHING,

    /**
     * A group acknowledges no more commands once it has been replaced, either by a new group with the same name or by a
     * recovery.
     */
    ENDED_GROUPS_ARE_SILENT,

    /**
     * A client never reaches a new group that has reused the name of the client's deleted group. No message is applied
     * twice, or both applied and returned.
     */
    SUCCESSORS_ARE_APART,

    /**
     * A group that was created or restored at run time keeps every command that it acknowledged, and each message is
     * either delivered or returned.
     */
    CREATED_GROUPS_KEEP_ALL,

    /**
     * A leader whose wall clock is far from the majority's does not use its own time for log entries, and transfers its
     * leadership.
     */
    MAJORITY_TIME,

    /**
     * In the bank workload, the total amount of money is correct and every event is published, unless an operator's
     * command or the status has reported the loss.
     */
    LOSSES_ARE_REPORTED,

    /** A replica move starts only if the group's snapshot fits on the target host's heap and disk. */
    MOVES_FIT,

    /**
     * A host aborts an incoming replica move before its heap is full, if the replica turns out to be larger than
     * estimated.
     */
    HEAPS_KEEP_ROOM,

    /** A host is not ready while one of its replicas fails or hangs at startup and that group runs on other hosts. */
    BAD_RELEASES_HALT
}
