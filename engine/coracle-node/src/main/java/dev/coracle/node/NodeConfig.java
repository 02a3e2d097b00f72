package dev.coracle.node;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.Slf4jRaftLogger;
import dev.coracle.raft.Bootstrap;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.RaftLogger;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The immutable configuration of a node. Create it with {@link #builder}, which validates the values.
 *
 * <p>Sizes are in bytes. Times are in nanoseconds or ticks, as their names say.
 */
public final class NodeConfig {
    final NodeSettings settings;

    private NodeConfig(NodeSettings settings) {
        this.settings = settings;
    }

    /** Returns a builder with the default values. Only the id has no default. */
    public static Builder builder() {
        return new Builder();
    }

    /** Returns the node's id, an unsigned number. */
    public long id() {
        return settings.id;
    }

    /** Returns the id of the Raft group to which the node belongs. */
    public long group() {
        return settings.group;
    }

    /** Returns the length of a tick in nanoseconds. */
    public long tickNanos() {
        return settings.tickNanos;
    }

    /** Returns the number of ticks in an election timeout. */
    public int electionTicks() {
        return settings.electionTicks;
    }

    /** Builds a {@link NodeConfig}. Each setter documents its valid range, which {@link #build} checks. */
    public static final class Builder {
        private final NodeSettings settings = new NodeSettings();
        private boolean catchUpEntriesGiven;
        private boolean keptSnapshotsGiven;

        private Builder() {}

        /**
         * Sets the id of the node's Raft group, which identifies the group in the log, in snapshots and in messages.
         * The default is 0.
         */
        public Builder group(long value) {
            settings.group = value;
            return this;
        }

        /**
         * Sets the node's id, an unsigned number. It must not be 0, {@link RawNode#APPEND_THREAD} or
         * {@link RawNode#APPLY_THREAD}.
         */
        public Builder id(long value) {
            settings.id = value;
            return this;
        }

        /**
         * Sets the length of a tick, the time unit of elections and heartbeats. It must be positive; the default is 100
         * ms.
         */
        public Builder tickNanos(long value) {
            settings.tickNanos = value;
            return this;
        }

        /**
         * Sets the election timeout: how many ticks a follower waits for a message from its leader. It must be greater
         * than {@link #heartbeatTicks}; the default is 10.
         */
        public Builder electionTicks(int value) {
            settings.electionTicks = value;
            return this;
        }

        /** Sets the number of ticks between two heartbeats. It must be positive; the default is 1. */
        public Builder heartbeatTicks(int value) {
            settings.heartbeatTicks = value;
            return this;
        }

        /** Sets whether the node asks for pre-votes before it starts an election (thesis §9.6). The default is true. */
        public Builder preVote(boolean value) {
            settings.preVote = value;
            return this;
        }

        /** Sets whether a leader steps down when it does not hear from a quorum. The default is true. */
        public Builder checkQuorum(boolean value) {
            settings.checkQuorum = value;
            return this;
        }

        /**
         * Sets whether vote messages carry the commit index, as they do in raft-rs. Members can then learn that a
         * configuration change is committed even while there is no leader. Peers without this option ignore the index.
         * The default is false.
         */
        public Builder shareCommit(boolean value) {
            settings.shareCommit = value;
            return this;
        }

        /**
         * Sets whether an entry is applied only after a commit index that covers it is durable on this node. A
         * restarted node can then replay everything that it ever applied, without a leader. This costs an extra sync
         * before each batch is applied. The default is false, in which case only configuration changes wait for that
         * sync.
         */
        public Builder durableCommits(boolean value) {
            settings.durableCommits = value;
            return this;
        }

        /**
         * Sets a predicate that selects essential proposals, which are accepted even when the log
         * {@linkplain LogStore#hasSpace is out of space} for ordinary commands. They use the log's reserve space, so
         * they should be few and small. The predicate runs on the node's event loop. By default, it matches nothing.
         */
        public Builder useReserveFor(Predicate<Entry> value) {
            settings.usesReserve = Objects.requireNonNull(value, "useReserveFor");
            return this;
        }

        /**
         * Sets the group name that is included when a failure is logged, to distinguish this node from those of other
         * groups in the same process.
         */
        public Builder groupName(String value) {
            settings.groupName = Objects.requireNonNull(value, "groupName");
            return this;
        }

        /**
         * Sets whether followers start an election immediately when the transport reports that their leader
         * {@linkplain Transport.Inbound#connectionRefused refuses connections}, instead of waiting for the election
         * timeout. The default is false.
         *
         * <p>This option requires {@link #preVote} and {@link #checkQuorum}. It has no effect while
         * {@link RaftNode#leaseRead} is in use. Members with and without the option can run in the same cluster,
         * because it only adds one byte to each heartbeat's context.
         */
        public Builder fastFailover(boolean value) {
            settings.fastFailover = value;
            return this;
        }

        /** Sets whether a leader steps down when it is removed or demoted to a learner. The default is true. */
        public Builder stepDownOnRemoval(boolean value) {
            settings.stepDownOnRemoval = value;
            return this;
        }

        /**
         * Sets the maximum size of the entries in one message. A larger entry is sent alone. The size must be positive;
         * the default is 1 MiB.
         */
        public Builder maxSizePerMessage(long value) {
            settings.maxSizePerMessage = value;
            return this;
        }

        /**
         * Sets the maximum number of unacknowledged appends for each follower. It must be positive; the default is 256.
         */
        public Builder maxInflightMessages(int value) {
            settings.maxInflightMessages = value;
            return this;
        }

        /**
         * Sets the maximum size of the unacknowledged entries for each follower. It must be at least
         * {@link #maxSizePerMessage}; the default is 64 MiB.
         */
        public Builder maxInflightBytes(long value) {
            settings.maxInflightBytes = value;
            return this;
        }

        /**
         * Sets the maximum size of the committed entries that are queued for the state machine. It must be positive;
         * the default is 4 MiB.
         */
        public Builder maxApplyingBytes(long value) {
            settings.maxApplyingBytes = value;
            return this;
        }

        /**
         * Sets the maximum size of the proposals that are in a leader's log but not yet applied. A single proposal is
         * always allowed. The size must be positive; the default is 64 MiB.
         */
        public Builder maxUncommittedBytes(long value) {
            settings.maxUncommittedBytes = value;
            return this;
        }

        /**
         * Sets the maximum size of a proposal or an encoded configuration change. It must be positive and at most
         * {@link LogStore#maxEntryBytes}; the default is 1 MiB. Use the same value on all members, because a follower
         * stops if its log cannot hold an entry.
         */
        public Builder maxProposalBytes(int value) {
            settings.maxProposalBytes = value;
            return this;
        }

        /**
         * Sets the capacity of the queue in which requests wait for the node's event loop. It must be at least 2, and
         * is rounded up to a power of two. The default is 65,536.
         */
        public Builder requestCapacity(int value) {
            settings.requestCapacity = value;
            return this;
        }

        /**
         * Sets the maximum total size of unfinished requests, where each request counts as its data plus 128 bytes. It
         * must be at least {@link #maxProposalBytes} plus 128; the default is 64 MiB.
         */
        public Builder maxPendingBytes(long value) {
            settings.maxPendingBytes = value;
            return this;
        }

        /**
         * Sets this node's election priority; see {@link dev.coracle.raft.RaftConfig.Builder#priority}. The priority is
         * ignored during a leadership transfer, and while this node's disk or state machine is faulty. It is also
         * ignored if a candidate's log ends in a later term than this node's, and once an election has failed for two
         * election timeouts. A node that is behind with applying ranks below the others. The default is 0.
         */
        public Builder priority(long value) {
            settings.priority = value;
            return this;
        }

        /**
         * Sets the function that tells whether the node's application is running, rather than starting or stopping.
         * Elections prefer nodes whose application is running, regardless of their {@link #priority}. The function is
         * called on the event loop and must not block. By default, the application always counts as running.
         */
        public Builder applicationRunning(BooleanSupplier value) {
            settings.applicationRunning = Objects.requireNonNull(value, "applicationRunning");
            return this;
        }

        /**
         * Sets the capacity of the queue in which received messages wait for the node's event loop. It must be at least
         * 2, and is rounded up to a power of two. The default is 65,536.
         */
        public Builder inboundCapacity(int value) {
            settings.inboundCapacity = value;
            return this;
        }

        /**
         * Sets the maximum size of the received messages that wait for the node's event loop. A single message is
         * always allowed. The size must be positive; the default is 64 MiB.
         */
        public Builder maxInboundBytes(long value) {
            settings.maxInboundBytes = value;
            return this;
        }

        /**
         * Sets the maximum size of the entries that are written between two syncs of the log. A larger entry is written
         * alone. The size must be positive; the default is 8 MiB.
         */
        public Builder maxBatchBytes(long value) {
            settings.maxBatchBytes = value;
            return this;
        }

        /**
         * Sets the maximum number of unfinished writes to the log. At half of this number the node accepts no more
         * entries: proposals wait, and received appends are dropped, to be sent again by the leader. At the full number
         * the node pauses entirely until the disk catches up. The number must be at least 2; the default is 4,096.
         */
        public Builder maxOutstandingWrites(int value) {
            settings.maxOutstandingWrites = value;
            return this;
        }

        /**
         * Sets the number of applied entries after which a snapshot is taken. It must be positive; the default is
         * 50,000.
         */
        public Builder snapshotEntries(long value) {
            settings.snapshotEntries = value;
            settings.snapshotEntriesGiven = true;
            return this;
        }

        /**
         * Sets the total size of applied entries after which a snapshot is taken. It must be positive; the default is
         * 64 MiB.
         */
        public Builder snapshotBytes(long value) {
            settings.snapshotBytes = value;
            settings.snapshotBytesGiven = true;
            return this;
        }

        /**
         * Sets how much the log must grow between snapshots, as a percentage of the previous snapshot's size. The rule
         * applies only to snapshots larger than 4 MiB. A higher value makes snapshots of a large state less frequent,
         * but a restart may have to replay more entries. The percentage must not be negative, and 0 disables the rule.
         * The default is 50.
         *
         * <p>If you set {@link #snapshotEntries} or {@link #snapshotBytes} but do not call this method, your limit
         * takes priority: a snapshot is taken as soon as that limit is reached.
         */
        public Builder snapshotGrowthPercent(int value) {
            settings.snapshotGrowthPercent = value;
            settings.snapshotGrowthGiven = true;
            return this;
        }

        /**
         * Sets the time after a snapshot at which the next one is taken, provided that entries were applied in between.
         * It must not be negative. The default, 0, disables timed snapshots, since the limits on entries and bytes
         * already bound the restart time and the log's size.
         */
        public Builder snapshotIntervalNanos(long value) {
            settings.snapshotIntervalNanos = value;
            return this;
        }

        /**
         * Sets how many entries are kept in the log although a snapshot covers them, so that slightly lagging followers
         * can catch up without a snapshot. Their size on disk is also limited to about {@link #snapshotBytes}. The
         * number must not be negative; the default is 5,000.
         *
         * <p>After sending a snapshot to a follower, the leader also keeps all later entries until that follower has
         * caught up, as far as the log's {@linkplain LogStore#spareBytes free space} allows. If the follower's lag does
         * not shrink for 30 election timeouts after the transfer, the leader keeps at most eight times
         * {@link #snapshotBytes} for it.
         */
        public Builder catchUpEntries(int value) {
            settings.catchUpEntries = value;
            catchUpEntriesGiven = true;
            return this;
        }

        /**
         * Sets the size of the in-memory cache of the newest log entries. Older entries are read from disk when a
         * lagging follower or the state machine needs them. The size must be positive. By default the cache holds up to
         * 32 MiB while a follower or the state machine lags, and about 2 MiB otherwise. Whatever its size, the cache
         * holds at most about 9,000 entries.
         */
        public Builder logCacheBytes(long value) {
            settings.logCacheBytes = value;
            settings.usedLogCacheBytes = value;
            return this;
        }

        /**
         * Lowers the node's memory limits to suit a heap of this size. No limit is raised. A size of 0 stands for an
         * unknown heap, and changes nothing. Call this method after the setters named below.
         *
         * <p>{@link #logCacheBytes} is lowered to a sixteenth of the heap, but not below {@link #maxSizePerMessage}.
         * {@link #maxInboundBytes} and {@link #maxInflightBytes} are each lowered to an eighth of the heap, but not
         * below twice {@link #maxSizePerMessage}. So is {@link #maxUncommittedBytes}, but not below
         * {@link #maxPendingBytes}.
         */
        public Builder heapBytes(long value) {
            if (value > 0) {
                long share = Math.max(value / 8, 2 * Math.min(settings.maxSizePerMessage, Long.MAX_VALUE / 2));
                settings.logCacheBytes = Math.min(settings.logCacheBytes, share / 2);
                settings.usedLogCacheBytes = Math.min(settings.usedLogCacheBytes, settings.logCacheBytes);
                settings.maxInboundBytes = Math.min(settings.maxInboundBytes, share);
                settings.maxInflightBytes =
                        Math.min(settings.maxInflightBytes, Math.max(share, settings.maxSizePerMessage));
                settings.maxUncommittedBytes =
                        Math.min(settings.maxUncommittedBytes, Math.max(share, settings.maxPendingBytes));
            }
            return this;
        }

        /**
         * Sets memory limits that this node shares with the nodes of other Raft groups in the same process. They apply
         * in addition to the node's own limits. By default, a node shares no limits.
         *
         * <p>A node with shared limits also uses less log space:
         *
         * <ul>
         *   <li>Entries kept for lagging followers may use at most a quarter of the log's free space.
         *   <li>A snapshot is taken after only 5,000 entries, provided that the previous snapshot is at least a second
         *       old. This does not apply if {@link #snapshotEntries} or {@link #checkpoints} is set.
         *   <li>The default of {@link #snapshotBytes} is capped at 1/512 of the log's free space.
         * </ul>
         */
        public Builder sharedLimits(SharedLimits value) {
            settings.budgets = value.budgets;
            return this;
        }

        /**
         * Sets which voter campaigns first in a {@link #fastFailover}. Voters campaign in the order of their IDs,
         * rotated by this many positions. Give different values to Raft groups that have the same members, so that they
         * elect different leaders. All members of one group need the same value. The default is 0, which puts the
         * lowest ID first.
         */
        public Builder failoverRotation(int value) {
            settings.failoverRotation = value;
            return this;
        }

        /**
         * Aligns this node's ticks to the clock. Each tick occurs at a multiple of {@link #tickNanos} plus this
         * fraction of a tick. Nodes in one process that use the same fraction tick simultaneously, so their heartbeats
         * can be sent in one network frame. The value must be at least 0 and less than 1. By default, ticks are counted
         * from the node's start.
         */
        public Builder tickPhase(double value) {
            settings.tickPhase = value;
            return this;
        }

        /** Sets how many snapshots are kept. The number must be positive; the default is 2. */
        public Builder keptSnapshots(int value) {
            settings.keptSnapshots = value;
            keptSnapshotsGiven = true;
            return this;
        }

        /**
         * Declares that the state machine keeps its data on disk, and that its snapshots are checkpoints of those
         * files. Such snapshots are cheap to take but expensive to send. The default is false.
         *
         * <p>With checkpoints, a leader avoids sending snapshots by keeping the log entries that a lagging member still
         * needs. It keeps them as long as they are smaller than the state machine's data, and fit into the log's
         * {@linkplain LogStore#spareBytes free space}. Three defaults also change: {@link #snapshotEntries} is 250,000,
         * {@link #keptSnapshots} is 1, and {@link #catchUpEntries} is limited only by {@link #snapshotBytes}.
         */
        public Builder checkpoints(boolean value) {
            settings.checkpoints = value;
            return this;
        }

        /**
         * Sets the initial members of a new cluster. Each of them must be given the same list. The list is used only
         * while the log is empty. By default there is no list, and a node with an empty log waits until an existing
         * cluster adds it.
         */
        public Builder bootstrap(List<Bootstrap.Peer> value) {
            settings.bootstrap = List.copyOf(value);
            return this;
        }

        /**
         * Sets the membership that is in effect before the first log entry, for clusters that include members running
         * the Rust library raft-rs. Use it instead of {@link #bootstrap}, which writes initial log entries that raft-rs
         * members do not have. This configuration is not stored in the log, so pass the same value to each initial
         * member at every start. By default there is none.
         */
        public Builder initialConfiguration(ConfState value) {
            settings.initialConfiguration = value;
            return this;
        }

        /**
         * Sets the node that leads a new cluster in term 1 without an election, as clusters of the raftify library do.
         * This node acts as if it had voted for that leader, and votes for no other node in term 1. The value must be
         * given at every start, and must not be this node's own id. The default, {@link RawNode#NONE}, means that the
         * first leader is elected.
         */
        public Builder firstLeader(long value) {
            settings.firstLeader = value;
            return this;
        }

        /**
         * Sets the logger of the Raft core. The default logs to SLF4J under {@code dev.coracle.raft}. Because the core
         * logs several lines for each write, the default maps the core's INFO to DEBUG, and its DEBUG to TRACE.
         */
        public Builder logger(RaftLogger value) {
            settings.logger = value;
            return this;
        }

        /**
         * Sets a prefix for the node's log messages, to distinguish the nodes of one process. The prefix is not applied
         * to a custom {@link #logger}.
         */
        public Builder logPrefix(String value) {
            settings.logPrefix = value;
            if (settings.logger instanceof Slf4jRaftLogger) {
                settings.logger = new Slf4jRaftLogger(value);
            }
            return this;
        }

        /**
         * Sets the observer of the Raft core's events, which is called on the node's event loop. The default is
         * {@link RaftObserver#NONE}.
         */
        public Builder observer(RaftObserver value) {
            settings.observer = value;
            return this;
        }

        /**
         * Sets the observer of log reads, snapshots, commits and the state machine, and the clock that measures their
         * durations. The log store reports its own events, such as syncs, separately. The default is
         * {@link StorageObserver#NONE}.
         */
        public Builder storageObserver(StorageObserver value, Clock clock) {
            settings.storageObserver = value;
            settings.storageClock = clock;
            return this;
        }

        /**
         * Sets the clock for leader leases, which enables {@link RaftNode#leaseRead}. It must be the clock that
         * supplies the time for {@link Agent#doWork}. With null, the default, {@code leaseRead} behaves like
         * {@link RaftNode#read}.
         *
         * <p>Leases are safe only if all members have set a clock and use the same tick settings, and no member's clock
         * runs more than a third faster than another's.
         */
        public Builder clock(@Nullable Clock value) {
            settings.clock = value;
            return this;
        }

        /**
         * Sets the callbacks through which an application attaches its own data to heartbeats, and receives such data.
         * The default is {@link HeartbeatNotes#NONE}.
         */
        public Builder heartbeatNotes(HeartbeatNotes value) {
            settings.heartbeatNotes = value;
            return this;
        }

        /**
         * Makes a node without a snapshot take one as early as it can. By default, the first snapshot is taken like any
         * other.
         */
        public Builder firstSnapshot(FirstSnapshotPolicy value) {
            settings.firstSnapshot = Objects.requireNonNull(value, "firstSnapshot");
            return this;
        }

        /**
         * Offers the state that the state machine has kept since the node {@linkplain RaftNode#closedAt was closed}.
         * The node calls {@link StateMachine#resume} instead of restoring its snapshot, provided that its log has the
         * state's last entry, and that it has a snapshot which is not newer. By default, there is no such state.
         */
        public Builder keptState(KeptState value) {
            settings.keptState = Objects.requireNonNull(value, "keptState");
            return this;
        }

        /**
         * Validates the values and builds the configuration. The Raft core checks the id and the ticks further when the
         * node is created.
         *
         * @throws IllegalArgumentException if a value is invalid; the message names the setting, the value and the rule
         */
        public NodeConfig build() {
            settings.check();
            NodeSettings built = settings.copy();
            if (built.checkpoints) {
                built.snapshotEntries = built.snapshotEntriesGiven ? built.snapshotEntries : 250_000;
                built.catchUpEntries = catchUpEntriesGiven ? built.catchUpEntries : Integer.MAX_VALUE;
                built.keptSnapshots = keptSnapshotsGiven ? built.keptSnapshots : 1;
            }
            return new NodeConfig(built);
        }
    }
}
