package dev.coracle.testkit;

/** The kinds of faults and other disturbances that a {@link Simulation} injects into a cluster. */
public enum Fault {
    /** A host loses power. A random part of the writes that its disk has not synced is lost. */
    POWER,
    /** A host loses its power in the middle of an operation on its disk. */
    POWER_IN_WRITE,
    /** All hosts lose their power at once. */
    POWER_OF_ALL,
    /** A process is killed, as by a signal. Its host keeps running, so unsynced writes survive. */
    KILL,
    /** A process is killed several times, each time soon after its start. Then it receives old messages again. */
    CRASH_LOOP,
    /** A member is closed in an orderly way, by {@code Raft.close}. */
    CLOSE,
    /** The members are closed and restarted one after the other. */
    ROLLING_RESTART,
    /** A process is paused for up to several election timeouts. */
    PAUSE,
    /** A host is cut off from all others. */
    ISOLATE,
    /** A host receives no messages from the other hosts, but they still receive its messages. */
    DEAF,
    /**
     * The leader still gets client requests, but no messages from other members. This lasts until the other members are
     * so far ahead that the old leader needs a snapshot to catch up.
     */
    LEAVE_BEHIND,
    /** The network splits into two groups of hosts that cannot reach each other. */
    PARTITION,
    /** The network splits into two groups of hosts, except for one host that reaches both groups. */
    BRIDGE,
    /** The link between two hosts is cut in one direction. */
    ONE_WAY,
    /** The link between two hosts is cut and repaired several times. */
    FLAP,
    /** All connections between two hosts are reset, and the messages in flight are lost. */
    RESET,
    /** All connections of a host are reset every few milliseconds, for a while. */
    RESETS,
    /** One direction of the link between two hosts becomes much slower than all other links. */
    SLOW_LINK,
    /** For a while, network frames arrive late and out of order. */
    SLOW_NETWORK,
    /** For a while, network frames are lost, duplicated, replayed or damaged. */
    BAD_NETWORK,
    /** A host receives recent messages a second time, including those from before its restart. */
    REPLAY,
    /** A host's clock runs too fast or too slow, or jumps ahead. */
    CLOCK,
    /** For a while, some writes to a host's disk take a long time. */
    SLOW_DISK,
    /** Writes to a host's disk hang for up to several election timeouts. */
    HANGING_DISK,
    /** A host's disk is full for a while. */
    FULL_DISK,
    /** A sync fails, and the operating system discards the data that it should have written. */
    SYNC_ERROR,
    /** A write to a disk fails, possibly after some of its bytes were written. */
    WRITE_ERROR,
    /** A bit flips in a cleanly closed log, or in a segment of the log other than the last. */
    ROTTEN_LOG,
    /** A bit flips in the unused space after the end of a log. */
    ROTTEN_TAIL,
    /** A bit flips in a member's newest snapshot. */
    ROTTEN_SNAPSHOT,
    /** A member's state machine applies commands slowly for a while. */
    SLOW_MACHINE,
    /** A member writes snapshots slowly for a while. */
    SLOW_SNAPSHOTS,
    /** Many requests arrive at one member at once. */
    OVERLOAD,
    /** A member restarts with an empty disk, and has to join again under a new id. */
    EMPTY_DISK,
    /** A member restarts with an empty disk and a new address, like a container without a volume. */
    EMPTY_CONTAINER,
    /** A host loses power and comes back at a new address. */
    MOVE,
    /** All hosts lose power at once and come back at new addresses. */
    MOVE_ALL,
    /** One or two new members join the cluster. */
    JOIN,
    /** A new member starts to join, and its process is killed soon afterwards. */
    JOINER_GIVES_UP,
    /** A member asks to leave the cluster, whatever state the other members are in. */
    LEAVE,
    /** A member or an operator asks to remove a member, whatever state the other members are in. */
    REMOVE,
    /** The leader is removed from the cluster. */
    REMOVE_LEADER,
    /** A voter becomes a learner. */
    DEMOTE,
    /** A learner becomes a voter. */
    PROMOTE,
    /**
     * Two voters are demoted at once, which puts the cluster into joint consensus. It stays there for a while, possibly
     * across a change of leader.
     */
    JOINT,
    /** Leadership is handed to another member. */
    TRANSFER,
    /** Leadership is handed to another member, and the old leader then receives no messages for a while. */
    TRANSFER_UNHEARD,
    /** The leader steps down. */
    STEP_DOWN,
    /** A follower is told to forget its leader. */
    FORGET_LEADER,
    /** A member takes a snapshot. */
    SNAPSHOT,
    /** A new member joins while an existing member is slowly writing a snapshot. */
    JOIN_AMID_SNAPSHOT,
    /**
     * For a while, application code on one member throws at random: in queries, command validation, codecs, snapshots
     * and listeners.
     */
    APPLICATION_THROWS,
    /** The state machine of one member hangs for a while. */
    HANGING_MACHINE,
    /**
     * A member moves to a new address, and a second cluster with the same name starts at the old address. The second
     * cluster may run a different program.
     */
    SECOND_CLUSTER,
    /**
     * The member that created the cluster loses its disk. A supervisor keeps restarting it with settings that create a
     * new cluster.
     */
    EMPTY_FOUNDER,
    /** An operator promotes a learner that cannot store entries. */
    WRONG_PROMOTION,
    /** While a minority of the voters cannot store entries, an operator removes or demotes a healthy voter. */
    WRONG_REMOVAL,
    /** A member misses some membership changes, and then loses power while it appends the entries that it missed. */
    TORN_APPEND,
    /** A member is told to start an election. */
    CAMPAIGN,
    /** A command throws in the state machine of every member, and the operator restarts the members to skip it. */
    THROWING_COMMAND,
    /**
     * Members are upgraded one by one while clients send commands that need the new version. Then one member is rolled
     * back, or a member with the old version joins.
     */
    MIXED_VERSIONS,
    /** A firewall resets the connections of some or all hosts to a running leader, and refuses new connections. */
    REFUSALS,
    /**
     * A state machine throws during its next few attempts to write a checkpoint (a snapshot made of files), sometimes
     * halfway through. This fault and all that are declared after it need {@link Simulation#ofRegistersOnDisk}.
     */
    FAILED_CHECKPOINT,
    /** A host loses its power while it takes or receives a checkpoint. */
    POWER_IN_CHECKPOINT,
    /** A host loses power soon after it has begun to take or receive a checkpoint. */
    POWER_AFTER_CHECKPOINT,
    /** A disk becomes full while its host takes or receives a checkpoint. */
    FULL_IN_CHECKPOINT,
    /** A bit flips in a file of a checkpoint. */
    ROTTEN_CHECKPOINT,
    /** A file of a checkpoint disappears. */
    LOST_CHECKPOINT_FILE,
    /** A member restarts, and for a while its file system does not support hard links. */
    NO_HARD_LINKS,
    /**
     * During an upgrade from in-memory state machines to on-disk ones, one member is rolled back to the in-memory
     * version for a while.
     */
    BACK_TO_HEAP,
    /** Reading one file of the leader's checkpoint fails for a while. */
    UNREADABLE_CHECKPOINT,
    /**
     * The leader changes while it is slowly sending a checkpoint to a follower. From then on, that follower's disk has
     * space for only two copies of the state machine's data.
     */
    NEW_LEADER_IN_TRANSFER
}
