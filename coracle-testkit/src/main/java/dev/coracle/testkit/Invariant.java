package dev.coracle.testkit;

/** The properties that must hold in every simulated run, whichever faults it has. */
public enum Invariant {
    /** Each term has at most one leader (§5.2). */
    ELECTION_SAFETY,
    /** A member votes for at most one candidate in a term, and remembers its term and vote across restarts (§5.2). */
    ONE_VOTE_A_TERM,
    /** A member id belongs to one data directory for ever. No other directory runs under that id. */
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
     * A member's term, commit index and applied index never decrease. After a restart, term and commit index are at
     * least those that its disk held.
     */
    NEVER_BACK,
    /** The n-th command is the same, and has the same result, wherever it is applied (§5.4.3). */
    STATE_MACHINE_SAFETY,
    /**
     * After n commands every member writes the same snapshot, whether it applied the commands or received a snapshot.
     */
    SNAPSHOTS_ALIKE,
    /** A member's queues, pending requests and outstanding disk writes do not grow without bound. */
    BOUNDED,
    /** No member keeps working for ever without letting simulated time pass. */
    TIME_PASSES,
    /** Every request ends by its deadline. */
    EVERY_REQUEST_ENDS,
    /** No member finds one of its own invariants broken. */
    OWN_INVARIANTS,
    /**
     * A member that is started on an outdated copy of a data directory must stop. This is required only if the cluster
     * can know that the copy is outdated: some running member has seen the original directory in use after the copy was
     * made.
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
    /** The simulation itself runs without an unexpected exception. */
    SIMULATION,
    /**
     * An acknowledged command is applied exactly once. A command that is reported as certainly not done is never
     * applied.
     */
    CERTAINTY,
    /** A backup or a requested snapshot contains every command that was acknowledged before the call. */
    BACKUP_COMPLETE,
    /** After a restart, a member's log has at most one configuration change after its commit index. */
    ONE_PENDING_CHANGE,
    /**
     * The set of voters changes only when a majority of the new set stores all entries committed so far. Each member
     * that the change promotes to voter must store them too.
     */
    NEW_VOTERS_STORE,
    /**
     * No request is served by the wrong cluster. Also, if a member loses its disk and creates a new cluster by mistake,
     * it stops for good when its original cluster contacts it.
     */
    CLUSTERS_APART,
    /**
     * While a majority is healthy and connected, a write succeeds within 20 election timeouts, whatever faults the
     * other members have.
     */
    MAJORITY_SERVES,
    /**
     * If a command throws in {@code apply}, the member stops and reports the command's log index. After the operator
     * has configured that entry to be skipped, neither the command nor a retry of it is applied.
     */
    SKIPPED_ONCE,
    /**
     * {@code Raft.verify}, which compares the members' states, includes all commands acknowledged before the call. It
     * never reports equal states as different.
     */
    EQUAL_STATES_VERIFY,
    /**
     * No member has to apply an entry that needs a newer application version than the member runs. The same holds for
     * Coracle's own feature levels. At each log entry, all members agree on the cluster's minimum feature level. The
     * entry's command never needs a level above that minimum.
     */
    VERSIONS_SUFFICE,
    /**
     * At most one holder of a lock believes that it holds the lock. This need not be true if a clock jumps, someone
     * deletes the holder's key, or the cluster is restored to an older state.
     */
    ONE_VALID_HOLD,
    /**
     * Each holder of a lock gets a higher fencing token than the previous holder. Once a new holder has the lock, a
     * write that requires the previous holder to own the lock fails. Tokens may fall only if the cluster is restored on
     * a host whose wall clock is behind.
     */
    TOKENS_RISE,
    /**
     * Neither a dead holder nor an abandoned attempt to acquire a lock blocks that lock for longer than a fixed time.
     */
    LOCKS_BECOME_FREE,
    /** A watch reports every change once and in order. */
    WATCHES_COMPLETE,
    /** A key with a TTL or a lease is removed after its time has run out, and never earlier. */
    KEYS_EXPIRE,
    /**
     * The methods of a store behave as documented when they throw, interrupt a thread, or report that a lock was lost.
     */
    STORE_CONTRACT,
    /**
     * A state machine on disk is used only while it is open. Its member closes it exactly once, after closing all
     * snapshots and digests taken from it.
     */
    OPEN_BEFORE_USE,
    /**
     * A member with an in-memory state machine never receives or starts from a checkpoint, which is the snapshot format
     * of on-disk state machines.
     */
    NO_CHECKPOINT_ON_HEAP,
    /** After all faults have ended, a member keeps one checkpoint and no remains of other checkpoints. */
    ONE_CHECKPOINT_KEPT,
    /**
     * After all faults have ended, a member keeps only one snapshot, and disk space for two copies of the state is
     * enough to receive a snapshot.
     */
    ROOM_SUFFICES,
    /**
     * One harmful request cannot take down the cluster. If its application code hangs, it blocks at most one member; if
     * that code throws, no member stops. A query that crashes its process kills at most two members, or one if the
     * client does not resend unanswered queries.
     */
    HARM_STAYS_LOCAL,
    /**
     * After a change of leader, locks can be acquired and released about as soon as ordinary writes succeed again,
     * however long their lease TTL is.
     */
    LOCKS_FOLLOW_THE_LEADER,
    /**
     * A store grows only as far as the smallest heap that its leader knows allows. When it is full, keys can be deleted,
     * and it then grows again.
     */
    STATE_FITS_HEAPS
}
