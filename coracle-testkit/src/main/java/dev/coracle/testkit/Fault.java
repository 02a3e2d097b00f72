package dev.coracle.testkit;

/** What a simulation does to a cluster. */
public enum Fault {
    /** A host loses its power, and of what its disk was not told to keep, chance takes what it wants. */
    POWER,
    /** A host loses its power in the middle of an operation on its disk. */
    POWER_IN_WRITE,
    /** All hosts lose their power at once. */
    POWER_OF_ALL,
    /** A process is ended by a signal. */
    KILL,
    /** A process is ended several times soon after it has begun to serve; then it hears again what it was sent before. */
    CRASH_LOOP,
    /** A member is closed as its application would. */
    CLOSE,
    /** One member after the other is closed and started again. */
    ROLLING_RESTART,
    /** A process stands still, for up to several election timeouts. */
    PAUSE,
    /** A host is cut off from all others. */
    ISOLATE,
    /** A host hears nothing of the others, which hear it. */
    DEAF,
    /** A leader hears nothing while it is asked for something, until the others have gone on so far that it needs a snapshot. */
    LEAVE_BEHIND,
    /** The hosts are cut into two parts. */
    PARTITION,
    /** The hosts are cut into two parts, but for one that reaches both. */
    BRIDGE,
    /** One direction between two hosts is cut. */
    ONE_WAY,
    /** A link breaks and mends several times. */
    FLAP,
    /** All connections between two hosts are reset, and what was on its way is lost. */
    RESET,
    /** All connections of a host are reset every few milliseconds, for a while. */
    RESETS,
    /** One direction between two hosts is much slower than all others. */
    SLOW_LINK,
    /** Frames are late, and out of order, for a while. */
    SLOW_NETWORK,
    /** Frames are lost, doubled, repeated from earlier, or damaged, for a while. */
    BAD_NETWORK,
    /** A host hears again what it was sent, before its restart too. */
    REPLAY,
    /** A clock runs too fast or too slow, or jumps ahead. */
    CLOCK,
    /** Writes take long now and then. */
    SLOW_DISK,
    /** The disk does not come back from a write, for up to several election timeouts. */
    HANGING_DISK,
    /** The disk is full for a while. */
    FULL_DISK,
    /** A sync fails, and the system forgets what it should have written. */
    SYNC_ERROR,
    /** A write fails, perhaps after some of its bytes. */
    WRITE_ERROR,
    /** A bit of a log that was closed, or of one of its segments but the last, is found flipped. */
    ROTTEN_LOG,
    /** A bit behind the end of a log, where nothing is written yet, is found flipped. */
    ROTTEN_TAIL,
    /** A bit of the newest snapshot is found flipped. */
    ROTTEN_SNAPSHOT,
    /** Applying is slow for a while. */
    SLOW_MACHINE,
    /** Writing snapshots is slow for a while. */
    SLOW_SNAPSHOTS,
    /** Many requests come at once. */
    OVERLOAD,
    /** A member comes back with an empty disk, and has to join as another one. */
    EMPTY_DISK,
    /** A member comes back with an empty disk and another address, as a container without a volume. */
    EMPTY_CONTAINER,
    /** A host gets another address. */
    MOVE,
    /** All hosts lose their power at once, and get other addresses. */
    MOVE_ALL,
    /** A host joins, or two at once. */
    JOIN,
    /** A host joins, and its process ends before that is done. */
    JOINER_GIVES_UP,
    /** A member leaves, whoever else is there. */
    LEAVE,
    /** A member is removed by another one, whoever else is there. */
    REMOVE,
    /** The member that leads is removed. */
    REMOVE_LEADER,
    /** A voter becomes a learner. */
    DEMOTE,
    /** A learner becomes a voter. */
    PROMOTE,
    /** Two voters change at once, and the configuration between is left late, or by whoever leads then. */
    JOINT,
    /** Leadership is handed to another member. */
    TRANSFER,
    /** Leadership is handed to another member, and the old leader hears nothing more for a while. */
    TRANSFER_UNHEARD,
    /** The leader steps down. */
    STEP_DOWN,
    /** A follower is told to forget its leader. */
    FORGET_LEADER,
    /** A member takes a snapshot. */
    SNAPSHOT,
    /** A host joins while a member writes a snapshot, slowly. */
    JOIN_AMID_SNAPSHOT,
    /** Queries, checks, codecs, snapshots and listeners of one member throw exceptions and errors, for a while. */
    APPLICATION_THROWS,
    /** The state machine of one member does not return, for a while. */
    HANGING_MACHINE,
    /** A member moves, and another cluster of the same name, and perhaps of another kind, takes its address. */
    SECOND_CLUSTER,
    /** The first member loses its disk, and a supervisor starts it as a founder again and again. */
    EMPTY_FOUNDER,
    /** An operator promotes a learner that cannot store entries. */
    WRONG_PROMOTION,
    /** A minority of the voters cannot store entries, and an operator removes or demotes another one. */
    WRONG_REMOVAL,
    /** A member misses changes of the members, and loses its power in the append by which it catches up. */
    TORN_APPEND,
    /** A member is told to campaign. */
    CAMPAIGN,
    /** A command throws in the state machine of every member, and the operator restarts them to skip it. */
    THROWING_COMMAND,
    /** Members are upgraded one by one while clients send new commands; one is rolled back, or an older one joins. */
    MIXED_VERSIONS,
    /** A firewall resets the connections to a living leader and refuses new ones, for some hosts or all. */
    REFUSALS,
    /** The next checkpoints of a machine throw, some half done. This fault and those below need {@link Simulation#ofRegistersOnDisk}. */
    FAILED_CHECKPOINT,
    /** A host loses its power while it takes or receives a checkpoint. */
    POWER_IN_CHECKPOINT,
    /** A host loses its power soon after it was to take or receive a checkpoint. */
    POWER_AFTER_CHECKPOINT,
    /** A disk becomes full while its host takes or receives a checkpoint. */
    FULL_IN_CHECKPOINT,
    /** A bit of a checkpoint's file is found flipped. */
    ROTTEN_CHECKPOINT,
    /** A checkpoint's file is gone. */
    LOST_CHECKPOINT_FILE,
    /** A member starts on a file system that has no hard links for a while. */
    NO_HARD_LINKS,
    /** In a cluster that moves from the heap to the disk, a member is rolled back for a while. */
    BACK_TO_HEAP,
    /** Reading one file of the leader's checkpoint fails for a while. */
    UNREADABLE_CHECKPOINT,
    /** The leader changes during a slow transfer, to a host that from now on has room for just two copies of the state. */
    NEW_LEADER_IN_TRANSFER
}
