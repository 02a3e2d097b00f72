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
    /** Entries with the same index and term are identical on all members, and so are the terms before them (§5.3). */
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
    /** Queues, pending requests and outstanding writes stay below fixed limits. */
    BOUNDED,
    /** No member keeps working for ever without letting simulated time pass. */
    TIME_PASSES,
    /** Every request ends by its deadline. */
    EVERY_REQUEST_ENDS,
    /** No member finds one of its own invariants broken. */
    OWN_INVARIANTS,
    /**
     * A member that runs on a copy of a data directory stops, provided that a running member knows what the original
     * did after the copy was made.
     */
    COPIES_REFUSED,
    /** No member rejects its files as damaged unless a fault has damaged them. */
    SOUND_DISK_ACCEPTED,
    /** After all faults have ended, all members run, catch up and answer requests within {@link Simulation#CALM}. */
    RECOVERY,
    /** The history of the clients' operations is linearizable, and stale reads keep their weaker promise. */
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
     * The voters change only if each promoted member, and a majority of the new voters, have stored the entries that
     * were committed before.
     */
    NEW_VOTERS_STORE,
    /**
     * No request is served by the wrong cluster. A founder that has lost its disk stays stopped once a member of its
     * original cluster has contacted it.
     */
    CLUSTERS_APART,
    /**
     * While a majority is healthy and connected, a write succeeds within 20 election timeouts, whatever faults the
     * other members have.
     */
    MAJORITY_SERVES,
    /**
     * A member that stops because a command throws names the command's entry. Once that entry is skipped, neither the
     * command nor a retry of it is applied.
     */
    SKIPPED_ONCE,
    /**
     * A verification covers all commands that were acknowledged before it, and reports no difference between equal
     * states.
     */
    EQUAL_STATES_VERIFY,
    /**
     * No member has to apply an entry that needs a newer version of the application than the member runs. All members
     * require the same level of Coracle at an entry, and that level is high enough for the entry's command.
     */
    VERSIONS_SUFFICE,
    /**
     * A lock of a store has at most one valid hold, unless a clock jumps, the hold's key is deleted, or the cluster is
     * restored.
     */
    ONE_VALID_HOLD,
    /**
     * A later hold of a lock has a higher fencing token, and the guard of an earlier hold fails. The only exception is
     * a restore after which the wall clock has gone back.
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
    /** The methods of a store throw, interrupt threads and report lost holds as their documentation says. */
    STORE_CONTRACT,
    /**
     * A state machine on disk is used only while it is open. Its member closes it once, and only when no state is
     * pinned.
     */
    OPEN_BEFORE_USE,
    /** A member whose state machine is on the heap never receives a checkpoint, and never starts from one. */
    NO_CHECKPOINT_ON_HEAP,
    /** After all faults have ended, a member keeps one checkpoint and no remains of other checkpoints. */
    ONE_CHECKPOINT_KEPT,
    /**
     * After all faults have ended, a member keeps only one snapshot, and disk space for two copies of the state is
     * enough to receive a snapshot.
     */
    ROOM_SUFFICES,
    /**
     * A request whose application code hangs blocks at most one member. A request whose code throws stops no member.
     * A query that ends its member's process costs two members at most, or one if its client repeats no lost queries.
     */
    HARM_STAYS_LOCAL,
    /** After a change of leader, locks are taken and handed over about as soon as other writes succeed, whatever the TTL is. */
    LOCKS_FOLLOW_THE_LEADER
}
