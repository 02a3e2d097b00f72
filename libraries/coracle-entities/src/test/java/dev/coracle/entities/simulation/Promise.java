package dev.coracle.entities.simulation;

/** What entities promise. Each finding begins with one. */
enum Promise {
    /** Results, refusals and reads fit the order of the log, and a failure's certainty is true. */
    LINEARIZABLE,
    /** A call counts once, and a repetition with its request key gets the first answer. Only another command with that key is refused for it. */
    ONCE,
    /** A command's rows and effects count together or not at all, and what it throws stops no replica. */
    ATOMIC,
    /** A rule may differ in each run and release, and cannot make requests. */
    FREE_RULES,
    /** All replicas have the same rows after the same entry. */
    EQUAL_ROWS,
    /** A timer counts once and not early, unless it is cancelled, replaced or deleted. */
    TIMERS,
    /** A message counts once and in its order, or else its refund does. */
    MESSAGES,
    /** A full shard runs its messages while it may send, so no ring of shards waits for itself. */
    PROGRESS,
    /** A task is attempted only after its command has committed. */
    TASK_COMMIT,
    /** A restored or recovered shard attempts no task before its release. */
    TASK_RELEASE,
    /** All attempts at a task have one idempotency key, which no other task has, also after crashes and restores. */
    TASK_KEYS,
    /** Timers, messages and outcomes that are repeated after a restore or recovery give equal tasks the same keys. */
    REPEATED_KEYS,
    /** At most one command of a task takes effect, and none after a cancellation, replacement, deletion or timeout. */
    TASK_RESULTS,
    /** A task is attempted and its command takes effect, unless the task is canceled, replaced, discarded or deleted. */
    TASK_COMPLETION,
    /** An attempt is interrupted only after its timeout or a leadership change, and its retry waits for the backoff. */
    TASK_RETRIES,
    /** After its last attempt, a task runs its fallback, or is parked if it has none. */
    TASK_GIVING_UP,
    /** The shards of a host together stay within the concurrency limit of each task type. */
    TASK_LIMIT,
    /** A due task starts if its host has a free slot. Timed-out attempts hold no slot, and retries never hold all. */
    TASK_ISOLATION,
    /** A planned handover starts no task, and waits for those that are running. */
    TASK_HANDOVER,
    /** Only starts of inherited tasks are counted, each before its handler runs. A third one follows a suspension. */
    TASK_CRASHES,
    /** The list of failing tasks has only tasks that await a retry, in pages without duplicates. */
    TASK_LISTING,
    /** No paused timer or message counts unless an operator retries it, no paused task starts, and a resume lets them run. */
    PAUSES,
    /** A deletion says what it drops. Messages to the deleted shards come back once, and none reaches their successors too. */
    DELETIONS,
    /** Beside its rows, a replica keeps nothing for an entity, a timer or a request key. */
    BOUNDED_HEAP,
    /** Each event arrives, under one id. */
    EVENTS,
    /** Each refused message without a compensating command is counted, and no other. */
    DROPS_COUNTED,
    /** A restore or a recovery keeps what it says, and a copy waits for its release. */
    RESTORES,
    /** Work that is done and entities that are deleted leave no rows. */
    NO_LEFTOVERS
}
