package dev.coracle.testkit;

/** The properties that must hold in every simulated run, no matter which faults are injected. */
public enum Invariant {
    /** Each term has at most one leader (§5.2). */
    ELECTION_SAFETY,
    /** A member votes for at most one candidate in a term, and remembers its term and vote across restarts (§5.2). */
    ONE_VOTE_A_TERM,
    /**
     * Each member ID belongs to exactly one data directory. For example, a member whose disk was wiped never runs under
     * its old ID.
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
     * cluster can tell that the copy is outdated: a peer must have seen the member use the original directory after the
     * copy was made, and that peer must still be running.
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
     * A request that is meant for one cluster is never served by another cluster. In addition, if members that have
     * lost their disks bootstrap a new cluster by mistake, they stop permanently as soon as a member of the original
     * cluster contacts them.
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
     * A member never has to apply a log entry that needs a newer application version or Coracle data format than the
     * member supports. At each log index, all members agree on which data format version the cluster requires, and the
     * command at that index needs no newer one.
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
     * A member opens an in-place state machine either in an empty directory, or on exactly the files that a successful
     * {@code close} has left, even after a power cut.
     */
    KEPT_FILES_INTACT,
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
     * Snapshots need only a bounded amount of disk space. Space for two copies of the state machine's state is always
     * enough to receive a snapshot. After all faults have ended, a member keeps only one snapshot.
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
     * the smallest member heap that is known to it. A full store still lets clients delete keys, and afterwards accepts
     * new data again.
     */
    STATE_FITS_HEAPS,
    /**
     * While a client validly holds the write lock of a read-write lock, no other client validly holds its read lock or
     * its write lock. As with {@link #ONE_VALID_HOLD}, this is not required after a clock jump, a deletion of the
     * lock's key, or a restore to an older state.
     */
    WRITERS_ARE_ALONE,
    /**
     * A semaphore never has more valid holders than permits, and all its holders agree on the number of permits. As
     * with {@link #ONE_VALID_HOLD}, this is not required after a clock jump, a deletion of a holder's key, or a restore
     * to an older state.
     */
    PERMITS_SUFFICE,
    /**
     * If a client cancels a pending attempt to acquire a lock or permit, at any moment, no key for that attempt remains
     * in the store.
     */
    CANCELLING_FREES,
    /**
     * When an operator force-releases a lock, only the holder with the given fencing token loses it. If that holder is
     * connected to the cluster, it notices the loss in time, and it keeps its other locks.
     */
    FREED_HOLDS_END,
    /**
     * A cluster of hosts never reuses an identifier. This applies to group IDs, the groups' cluster IDs, member IDs,
     * and the keys that identify replicas in a host's shared log.
     */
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
     * A full disk does not stop a running member: if the member cannot write its log or its member list, it waits for
     * free space. There is one exception. The member may stop if it fails to extend its log file while that file has
     * unsynced records.
     */
    FULL_DISKS_WAIT,

    /**
     * A working group never loses its majority during maintenance, provided that the operator follows one of two rules:
     * stop a host only when {@code canStop} allows it, or stop a host only when all hosts are ready.
     */
    MAINTENANCE_KEEPS_MAJORITY,

    /**
     * After all faults have ended, an operator can complete a rolling restart or replacement of all hosts, even if one
     * group has stopped. The operator's waits for readiness and for {@code canStop} never block forever.
     */
    MAINTENANCE_ENDS,

    /** The hosts' status reports never show a group as healthy if it has been without a leader for a long time. */
    TROUBLE_IS_REPORTED,

    /**
     * An application process that embeds a store member can still use the store when that member's disk hangs or is
     * full. The process acquires locks, receives watch events, and learns when it has lost a lock.
     */
    STALLED_MEMBER_BLOCKS_NOBODY,

    /**
     * Every event that an applied command emitted is published, in order. A redelivered event keeps its ID, and IDs
     * increase even across a restore.
     */
    EVENTS_ARRIVE_IN_ORDER,

    /**
     * A cluster that was restored from a backup publishes no events until an operator resumes publishing with
     * {@code releasePublishers}.
     */
    RESTORED_EVENTS_WAIT,

    /**
     * A timer fires exactly once unless it was canceled or replaced. It never fires before its due time, or before a
     * timer that is due earlier.
     */
    TIMERS_FIRE_ONCE,

    /**
     * Each message between groups is either applied or returned to its sender. This happens exactly once and in the
     * order of sending, even after the hosts were restored from a backup.
     */
    MESSAGES_APPLY_ONCE,

    /** A command with an idempotency key is applied only once, and each retry receives the original outcome. */
    KEYS_APPLY_ONCE,

    /** A group that cannot deliver its events and messages rejects new commands when the backlog reaches its limit. */
    EFFECTS_BOUNDED,

    /**
     * After all faults have ended, all pending events, timers and messages are processed. Groups that send messages to
     * each other in a cycle do not deadlock, even if all their outgoing queues are full.
     */
    EFFECTS_COMPLETE,

    /**
     * When a replica moves to another host, the new replica is added before the old one is removed. A voter is removed
     * from a group only if the group keeps its configured number of voters, unless there are too few hosts for that
     * number.
     */
    MOVES_ADD_FIRST,

    /**
     * After all faults have ended, each group has its configured number of replicas, the replicas are spread evenly
     * across the hosts, and no more replicas move.
     */
    PLACEMENT_SETTLES,

    /**
     * If the hosts are spread over three availability zones, each group that has a configured number of replicas
     * survives the loss of any one zone, even while replicas are being moved.
     */
    ZONES_ARE_DISPENSABLE,

    /** A host deletes all files of a replica that has moved to another host, or whose group was deleted. */
    MOVES_LEAVE_NOTHING,

    /**
     * Once a group has been replaced, the old group acknowledges no more commands. A group is replaced when it is
     * recovered from a surviving replica, or when a new group takes over its name.
     */
    ENDED_GROUPS_ARE_SILENT,

    /**
     * If a group is deleted and a new group reuses its name, clients of the deleted group never reach the new one. A
     * message addressed to that name is never applied twice, and never both applied and returned to its sender.
     */
    SUCCESSORS_ARE_APART,

    /**
     * A group that was created or restored at run time keeps every command that it acknowledged. In addition, each
     * message between groups is either delivered or returned to its sender.
     */
    CREATED_GROUPS_KEEP_ALL,

    /**
     * If a leader's wall clock is far from the clocks of the majority, the leader does not timestamp log entries with
     * its own clock, and it transfers leadership to another member.
     */
    MAJORITY_TIME,

    /**
     * In the simulated bank application, no money and no event is lost silently. The total amount of money is correct
     * and every event is published, unless the output of an operator's command or the cluster's status has reported the
     * loss.
     */
    LOSSES_ARE_REPORTED,

    /** A replica move starts only if the group's snapshot fits on the target host's heap and disk. */
    MOVES_FIT,

    /**
     * If a replica that is being moved to a host turns out to be larger than estimated, that host aborts the move
     * before its heap is full.
     */
    HEAPS_KEEP_ROOM,

    /**
     * If a replica fails or hangs at startup although its group works on other hosts, the replica's host does not
     * report itself as ready. A rolling deployment of a faulty release therefore stops at the first host.
     */
    BAD_RELEASES_HALT,
    /**
     * A member whose application refuses a command that the leader has applied, or the reverse, serves no reads. A
     * rollback of the application repairs it.
     */
    OUTCOMES_LAST,
    /**
     * A process whose application is starting or stopping remains a leader only if no voter's application is running.
     * Every group has a leader even if no application is running.
     */
    RUNNING_APPLICATIONS_LEAD,
    /**
     * A cluster stores one complete backup per interval. It reports a backup only after storing it, and
     * deletes only its own surplus backups.
     */
    SCHEDULED_BACKUPS,
    /** The log gets a prefix of the commands of each proposer from {@code Raft.asLeader}, in order and in its term. */
    OWN_PROPOSALS_IN_ORDER
}
