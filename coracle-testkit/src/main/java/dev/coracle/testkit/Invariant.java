package dev.coracle.testkit;

/** What must hold in every simulated world, whatever is done to it. */
public enum Invariant {
    /** A term has one leader at most (§5.2). */
    ELECTION_SAFETY,
    /** A member votes for one candidate in a term, and remembers its terms, through every restart (§5.2). */
    ONE_VOTE_A_TERM,
    /** An id belongs to one data directory for ever: no other one runs under it. */
    ONE_DIRECTORY_AN_ID,
    /** What a member says of its own log or vote, its disk would still say after a power cut. */
    DURABLE_BEFORE_SAID,
    /** What anybody takes for committed, the disks of a majority would still hold after a power cut. */
    DURABLE_BEFORE_COMMITTED,
    /** Entries of one index and term are the same everywhere, and follow entries of the same term (§5.3). */
    LOG_MATCHING,
    /** A leader has every committed entry (§5.4). */
    LEADER_COMPLETENESS,
    /** A member that starts again has all that was durable. */
    NOTHING_FORGOTTEN,
    /** A member's term, commit index and applied index never go back, and after a restart are not below its disk's. */
    NEVER_BACK,
    /** The n-th command is the same, and has the same result, wherever it is applied (§5.4.3). */
    STATE_MACHINE_SAFETY,
    /** After n commands, every member writes the same snapshot, whether it applied them or was sent one. */
    SNAPSHOTS_ALIKE,
    /** What waits anywhere is bounded. */
    BOUNDED,
    /** No member works for ever while no time passes. */
    TIME_PASSES,
    /** Every request ends by its deadline. */
    EVERY_REQUEST_ENDS,
    /** No member finds one of its own invariants broken. */
    OWN_INVARIANTS,
    /** A member on a copy of a directory stops, as long as others run that know what the original did since. */
    COPIES_REFUSED,
    /** No member refuses a disk that nothing has damaged. */
    SOUND_DISK_ACCEPTED,
    /** When all faults have ended the cluster becomes whole, and answers, in a stated time. */
    RECOVERY,
    /** What clients saw is linearizable, and of a stale read what it promises. */
    LINEARIZABILITY,
    /** The simulation itself went wrong. */
    SIMULATION,
    /** An acknowledged command is applied exactly once, and one that is reported as certainly not done never is. */
    CERTAINTY,
    /** A backup, and a snapshot that was asked for, hold every command that was acknowledged before the call. */
    BACKUP_COMPLETE,
    /** After a restart, at most one configuration change in a member's log lies behind its commit index. */
    ONE_PENDING_CHANGE,
    /** Voters change only if each promoted member and a majority of the new voters have stored what was committed before. */
    NEW_VOTERS_STORE,
    /** No request is served by another cluster, and an emptied founder stays stopped once its first cluster has called. */
    CLUSTERS_APART,
    /** While a majority is healthy and connected, a write succeeds within 20 election timeouts, whatever the rest suffers. */
    MAJORITY_SERVES,
    /** A command that throws is named by the stop. Once its entry is skipped, neither it nor a retry is applied. */
    SKIPPED_ONCE,
    /** A verification covers what was acknowledged before, and reports no difference between equal states. */
    EQUAL_STATES_VERIFY,
    /** No member meets an entry that needs a newer version of the application. */
    VERSIONS_SUFFICE,
    /** A store's lock has one valid hold at most, unless a clock jumps, its key is deleted, or the cluster is restored. */
    ONE_VALID_HOLD,
    /** Whatever happens, a later hold has a higher token, and an earlier one's guard fails, unless the calendar goes back. */
    TOKENS_RISE,
    /** Neither a dead holder nor an abandoned attempt blocks a lock for longer than a stated time. */
    LOCKS_BECOME_FREE,
    /** A watch reports every change once and in order. */
    WATCHES_COMPLETE,
    /** A key with a TTL or a lease is removed after its time, and never earlier. */
    KEYS_EXPIRE,
    /** The calls of a store throw, interrupt and report a loss as their documentation says. */
    STORE_CONTRACT,
    /** A machine on disk is used only while it is open. Its member closes it once, and only when no state is pinned. */
    OPEN_BEFORE_USE,
    /** No member whose machine is on the heap receives a checkpoint, or starts with one. */
    NO_CHECKPOINT_ON_HEAP,
    /** When all faults have ended, a member keeps one checkpoint and nothing of others. */
    ONE_CHECKPOINT_KEPT,
    /** When all faults have ended, no second snapshot stays, and room for two copies of the state is enough to receive one. */
    ROOM_SUFFICES,
    /** A request whose code hangs wherever it runs costs one member, and one whose code throws costs none. */
    HARM_STAYS_LOCAL
}
