package dev.coracle.testkit;

/** The kinds of faults and other disturbances that a {@link Simulation} injects into a cluster. */
public enum Fault {
    /** A host loses power. A random part of the writes that its disk has not synced is lost. */
    POWER,
    /** A host loses its power in the middle of an operation on its disk. */
    POWER_IN_WRITE,
    /** All hosts lose power at the same time. */
    POWER_OF_ALL,
    /** A process is killed, as by a signal. Its host keeps running, so unsynced writes survive. */
    KILL,
    /**
     * A member's process is killed and restarted several times in quick succession. After the last restart, the network
     * redelivers old messages that were sent to the member before the restarts.
     */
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
     * The leader still gets client requests, but no messages from other members. The other members elect a new leader
     * and keep committing, until the old leader needs a snapshot to catch up.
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
    /** For a while, network messages arrive late and out of order. */
    SLOW_NETWORK,
    /** For a while, network messages are lost, duplicated, replayed or damaged. */
    BAD_NETWORK,
    /** Messages that were recently sent to a host are delivered again, even if the host has restarted since. */
    REPLAY,
    /** A host's clock runs too fast or too slow, or jumps ahead. */
    CLOCK,
    /** For a while, some writes to a host's disk take a long time. */
    SLOW_DISK,
    /** Writes to a host's disk hang for up to several election timeouts. */
    HANGING_DISK,
    /** A host's disk is full for a while. */
    FULL_DISK,
    /** An fsync fails on a host, and the operating system discards the data that was waiting to be synced. */
    SYNC_ERROR,
    /** A write to a disk fails, possibly after some of its bytes were written. */
    WRITE_ERROR,
    /**
     * A bit flips in a member's log on disk. This fault spares the last segment file unless the log was closed cleanly,
     * because recovery could mistake damage there for a torn write.
     */
    ROTTEN_LOG,
    /** A bit flips in a member's log file, in the unused space after the last record. */
    ROTTEN_TAIL,
    /** A bit flips in a member's newest snapshot. */
    ROTTEN_SNAPSHOT,
    /** A member's state machine applies commands slowly for a while. */
    SLOW_MACHINE,
    /** A member writes snapshots slowly for a while. */
    SLOW_SNAPSHOTS,
    /** A burst of many requests arrives at one member. */
    OVERLOAD,
    /** A member restarts with an empty disk, and has to join again under a new id. */
    EMPTY_DISK,
    /** A member restarts with an empty disk and a new address, like a container without a volume. */
    EMPTY_CONTAINER,
    /** A host loses power and comes back at a new address. */
    MOVE,
    /** All hosts lose power at the same time and come back at new addresses. */
    MOVE_ALL,
    /** One or two new members join the cluster. */
    JOIN,
    /** A new member starts to join, and its process is killed soon afterwards. */
    JOINER_GIVES_UP,
    /** A member asks to leave the cluster, even if other members are down or unreachable. */
    LEAVE,
    /** A member or an operator requests the removal of a member, even if other members are down or unreachable. */
    REMOVE,
    /** The leader is removed from the cluster. */
    REMOVE_LEADER,
    /** A voter becomes a learner. */
    DEMOTE,
    /** A learner becomes a voter. */
    PROMOTE,
    /**
     * Two voters are demoted in one membership change, which puts the cluster into joint consensus. The cluster stays
     * in joint consensus for a while, possibly across a change of leader.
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
     * A member moves to a new address. A second cluster, with the same name as the cluster under test, then starts at
     * the member's old address. The second cluster may run a different kind of state machine.
     */
    SECOND_CLUSTER,
    /**
     * The member that bootstrapped the cluster loses its disk. A supervisor keeps restarting that member with its
     * original settings, so the member may wrongly bootstrap a second cluster.
     */
    EMPTY_FOUNDER,
    /** An operator asks to promote a learner that is down, is isolated or has a hanging disk. */
    WRONG_PROMOTION,
    /**
     * An operator asks to remove or demote a healthy voter while a minority of the voters is broken. Each broken voter
     * is down, is isolated or has a hanging disk.
     */
    WRONG_REMOVAL,
    /** A member misses some membership changes, and then loses power while it appends the entries that it missed. */
    TORN_APPEND,
    /** A member is told to start an election. */
    CAMPAIGN,
    /**
     * Applying one command throws an exception on every member. An operator then restarts the members with a setting
     * that makes them skip that command.
     */
    THROWING_COMMAND,
    /**
     * Members are upgraded one by one to a new application version, while clients send commands that need that version.
     * Then one member is rolled back, or a member with the old version joins.
     */
    MIXED_VERSIONS,
    /**
     * The leader keeps running, but a firewall makes it look dead to some or all other hosts. The firewall resets their
     * connections to the leader, and refuses new ones.
     */
    REFUSALS,
    /**
     * A state machine's next few attempts to write a checkpoint (a snapshot made of files) throw an exception,
     * sometimes halfway through.
     *
     * <p>The faults from this constant through {@link #NEW_LEADER_IN_TRANSFER} need an on-disk state machine, so only
     * Coracle's own simulations inject them.
     */
    FAILED_CHECKPOINT,
    /** A host loses power while its member writes or receives a checkpoint (a snapshot made of files). */
    POWER_IN_CHECKPOINT,
    /** A host loses power soon after its member has begun to write or receive a checkpoint. */
    POWER_AFTER_CHECKPOINT,
    /** A member's disk becomes full while the member writes or receives a checkpoint (a snapshot made of files). */
    FULL_IN_CHECKPOINT,
    /** A bit flips in one file of a member's checkpoint (a snapshot made of files). */
    ROTTEN_CHECKPOINT,
    /** One file of a member's checkpoint (a snapshot made of files) disappears from the disk. */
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
     * The leader changes while a follower is slowly receiving a checkpoint (a snapshot made of files). At the same
     * time, the follower's disk has space for only two copies of the state machine's data.
     */
    NEW_LEADER_IN_TRANSFER,
    /**
     * One replica is closed while its host keeps running.
     *
     * <p>The faults from this constant through {@link #NEW_GROUPS} are injected only in simulations of hosts that run
     * several Raft groups.
     */
    CLOSE_REPLICA,
    /** A bit flips in a file that holds one replica's log entries, or that file disappears. */
    ROTTEN_GROUP_FILE,
    /**
     * For a while, all Raft messages of the root group (the group that stores the cluster's list of groups) are lost,
     * so the root group has no majority. The other groups must stay available.
     */
    SILENT_ROOT,
    /**
     * One group's state machine hangs on all hosts while requests for it pile up. The other groups must stay available.
     */
    HANGING_GROUP,
    /** The hosts go through a rolling restart, in which each host is configured with additional Raft groups. */
    NEW_GROUPS,
    /**
     * For a while, a host's name resolves to a different host, as with a stale DNS record. Connections that are opened
     * meanwhile stay connected to the wrong host.
     */
    STALE_NAME
}
