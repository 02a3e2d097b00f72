package dev.coracle.node;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.raft.Bootstrap;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RaftLogger;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RawNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a node behaves. Built by {@link #builder}, which checks every value; immutable.
 *
 * <p>Sizes are in bytes, times in nanoseconds or ticks, as the names say.
 */
public final class NodeConfig implements Cloneable {
    // NB: nothing clones a NodeConfig. It implements Cloneable because released versions do.
    final NodeSettings settings;

    private NodeConfig(NodeSettings settings) {
        this.settings = settings;
    }

    /** A builder with the defaults. Only the id has none. */
    public static Builder builder() {
        return new Builder();
    }

    /** The node's id, unsigned. */
    public long id() {
        return settings.id;
    }

    /** The group that the node is a member of. */
    public long group() {
        return settings.group;
    }

    /** The length of a tick. */
    public long tickNanos() {
        return settings.tickNanos;
    }

    /** The number of ticks in an election timeout. */
    public int electionTicks() {
        return settings.electionTicks;
    }

    /** Collects the values. Each method's text says the rule that {@link #build} checks. */
    public static final class Builder {
        private final NodeSettings settings = new NodeSettings();
        private boolean catchUpEntriesGiven;
        private boolean keptSnapshotsGiven;

        private Builder() {}

        /** The group that the node is a member of; names it in the log, the snapshots and messages. Default 0. */
        public Builder group(long value) {
            settings.group = value;
            return this;
        }

        /** The node's id, unsigned: neither 0 nor one of the core's thread ids. */
        public Builder id(long value) {
            settings.id = value;
            return this;
        }

        /** The length of a tick, the unit of elections and heartbeats. Greater than 0, default 100 ms. */
        public Builder tickNanos(long value) {
            settings.tickNanos = value;
            return this;
        }

        /** How many ticks a follower waits for its leader. More than {@link #heartbeatTicks}, default 10. */
        public Builder electionTicks(int value) {
            settings.electionTicks = value;
            return this;
        }

        /** How many ticks lie between two heartbeats. Greater than 0, default 1. */
        public Builder heartbeatTicks(int value) {
            settings.heartbeatTicks = value;
            return this;
        }

        /** Whether the node asks for pre-votes before an election (thesis §9.6). Default true. */
        public Builder preVote(boolean value) {
            settings.preVote = value;
            return this;
        }

        /** Whether a leader that does not hear from a quorum steps down. Default true. */
        public Builder checkQuorum(boolean value) {
            settings.checkQuorum = value;
            return this;
        }

        /**
         * Whether messages about votes carry the commit index, as raft-rs's do, so that members learn without a leader
         * that a configuration change is committed. Peers without this option ignore it. Default false.
         */
        public Builder shareCommit(boolean value) {
            settings.shareCommit = value;
            return this;
        }

        /**
         * Whether followers elect another leader at once when the transport reports that theirs {@linkplain
         * Transport.Inbound#connectionRefused refuses connections}. It needs pre-vote and check-quorum, and has no effect
         * while {@link RaftNode#leaseRead} is in use. The leader adds a byte to the context of its heartbeats, which peers
         * without this option return unread. Default false.
         */
        public Builder fastFailover(boolean value) {
            settings.fastFailover = value;
            return this;
        }

        /** Whether a leader that is removed or made a learner steps down. Default true. */
        public Builder stepDownOnRemoval(boolean value) {
            settings.stepDownOnRemoval = value;
            return this;
        }

        /** How many bytes of entries a message carries at most; one entry always goes. Greater than 0, default 1 MiB. */
        public Builder maxSizePerMessage(long value) {
            settings.maxSizePerMessage = value;
            return this;
        }

        /** How many appends may be on their way to a follower. Greater than 0, default 256. */
        public Builder maxInflightMessages(int value) {
            settings.maxInflightMessages = value;
            return this;
        }

        /** How many bytes may be on their way to a follower. At least {@link #maxSizePerMessage}, default 64 MiB. */
        public Builder maxInflightBytes(long value) {
            settings.maxInflightBytes = value;
            return this;
        }

        /** How many bytes of committed entries may wait for the state machine. Greater than 0, default 4 MiB. */
        public Builder maxApplyingBytes(long value) {
            settings.maxApplyingBytes = value;
            return this;
        }

        /**
         * How many bytes of proposals may be in a leader's log and not applied; one proposal always may. Greater than 0,
         * default 64 MiB.
         */
        public Builder maxUncommittedBytes(long value) {
            settings.maxUncommittedBytes = value;
            return this;
        }

        /**
         * How large a proposal or an encoded configuration change may be. Greater than 0, at most {@link
         * LogStore#maxEntryBytes}, and the same on all members: an entry that a follower's log cannot hold stops that
         * follower. Default 1 MiB.
         */
        public Builder maxProposalBytes(int value) {
            settings.maxProposalBytes = value;
            return this;
        }

        /** How many requests may wait for the loop. At least 2, default 65,536. Rounded up to a power of two. */
        public Builder requestCapacity(int value) {
            settings.requestCapacity = value;
            return this;
        }

        /**
         * How many bytes of requests may be open, each counting its data and 128 bytes besides. At least {@link
         * #maxProposalBytes} and those 128, default 64 MiB.
         */
        public Builder maxPendingBytes(long value) {
            settings.maxPendingBytes = value;
            return this;
        }

        /**
         * How much this node is to lead: see {@link dev.coracle.raft.RaftConfig.Builder#priority}. It does not count in a
         * transfer, against a log that ends in a later term, or while this node could not serve as a leader. Default 0.
         */
        public Builder priority(long value) {
            settings.priority = value;
            return this;
        }

        /** How many messages may wait for the loop. At least 2, default 65,536. Rounded up to a power of two. */
        public Builder inboundCapacity(int value) {
            settings.inboundCapacity = value;
            return this;
        }

        /** How many bytes of messages may wait for the loop; one always may. Greater than 0, default 64 MiB. */
        public Builder maxInboundBytes(long value) {
            settings.maxInboundBytes = value;
            return this;
        }

        /**
         * How many bytes of entries the storage thread writes at most between two syncs; one entry is always written.
         * Greater than 0, default 8 MiB.
         */
        public Builder maxBatchBytes(long value) {
            settings.maxBatchBytes = value;
            return this;
        }

        /**
         * How many writes may be handed to the storage thread and not yet be back. With half as many the node takes no
         * more entries: proposals wait, appends are lost and will be sent again. With all of them it stands still, as if
         * its process were stopped, until the disk has caught up. At least 2, default 4,096.
         */
        public Builder maxOutstandingWrites(int value) {
            settings.maxOutstandingWrites = value;
            return this;
        }

        /** After how many applied entries a snapshot is taken. Greater than 0, default 50,000. */
        public Builder snapshotEntries(long value) {
            settings.snapshotEntries = value;
            settings.snapshotEntriesGiven = true;
            return this;
        }

        /** After how many bytes of applied entries a snapshot is taken. Greater than 0, default 64 MiB. */
        public Builder snapshotBytes(long value) {
            settings.snapshotBytes = value;
            settings.snapshotBytesGiven = true;
            return this;
        }

        /**
         * By how much of what the last snapshot took, in percent, the log must have grown besides, once snapshots take
         * more than 4 MiB: or a growing state would be written again and again. A restart restores the snapshot and
         * applies that much more. Not negative; with 0 the other limits alone decide. The default is 50, and does not apply
         * to a {@link #snapshotEntries} or {@link #snapshotBytes} that is set.
         */
        public Builder snapshotGrowthPercent(int value) {
            settings.snapshotGrowthPercent = value;
            settings.snapshotGrowthGiven = true;
            return this;
        }

        /**
         * How long after a snapshot the next one is taken, if anything was applied since; 0 for no such limit. Not
         * negative, default 0: entries and bytes bound how long a restart takes and how much disk the log does, and a
         * quiet node need not write.
         */
        public Builder snapshotIntervalNanos(long value) {
            settings.snapshotIntervalNanos = value;
            return this;
        }

        /**
         * How many entries before a snapshot stay in the log for followers that are a little behind; never more of them
         * than about {@link #snapshotBytes} on the disk. Not negative, default 5,000.
         *
         * <p>What follows a snapshot that a follower is being sent stays until the follower has caught up, as long as it
         * takes less than the {@linkplain LogStore#spareBytes room that remains}. If the follower does not gain on the
         * leader for 30 election timeouts after the transfer, at most eight times {@link #snapshotBytes} stay for it.
         */
        public Builder catchUpEntries(int value) {
            settings.catchUpEntries = value;
            catchUpEntriesGiven = true;
            return this;
        }

        /**
         * How many bytes of entries at the end of the log are kept in memory, and never more than about 9,000 entries;
         * older ones are read from the disk when a follower that is behind, or the state machine, needs them. Greater
         * than 0. The default is up to 32 MiB while a follower or the state machine lags, and about 2 MiB otherwise.
         */
        public Builder logCacheBytes(long value) {
            settings.logCacheBytes = value;
            settings.usedLogCacheBytes = value;
            return this;
        }

        /**
         * Lowers the node's memory limits to suit a heap of this size: {@link #logCacheBytes} to a sixteenth of the heap,
         * and {@link #maxInboundBytes} and {@link #maxInflightBytes} to an eighth each. The log cache keeps room for one
         * message of {@link #maxSizePerMessage}, and the other two limits for two. No limit is raised. Call this method after
         * setting those four values. A size of 0 stands for an unknown heap, and changes nothing.
         */
        public Builder heapBytes(long value) {
            if (value > 0) {
                long share = Math.max(value / 8, 2 * Math.min(settings.maxSizePerMessage, Long.MAX_VALUE / 2));
                settings.logCacheBytes = Math.min(settings.logCacheBytes, share / 2);
                settings.usedLogCacheBytes = Math.min(settings.usedLogCacheBytes, settings.logCacheBytes);
                settings.maxInboundBytes = Math.min(settings.maxInboundBytes, share);
                settings.maxInflightBytes = Math.min(settings.maxInflightBytes, Math.max(share, settings.maxSizePerMessage));
            }
            return this;
        }

        /** How many snapshots are kept. Greater than 0, default 2. */
        public Builder keptSnapshots(int value) {
            settings.keptSnapshots = value;
            keptSnapshotsGiven = true;
            return this;
        }

        /**
         * Whether snapshots are checkpoints, which are cheap to take and expensive to send. Then a leader keeps the entries
         * that a member lacks while they take less than the state and than the {@linkplain LogStore#spareBytes room that
         * remains}, and three defaults change: {@link #snapshotEntries} is 250,000, {@link #keptSnapshots} is 1, and {@link
         * #catchUpEntries} has no limit but {@link #snapshotBytes}. Default false.
         */
        public Builder checkpoints(boolean value) {
            settings.checkpoints = value;
            return this;
        }

        /**
         * The first members of a new cluster, the same on each of them. They count only while the log is empty: without
         * them a node with an empty log waits to be added by others. Default none.
         */
        public Builder bootstrap(List<Bootstrap.Peer> value) {
            settings.bootstrap = List.copyOf(value);
            return this;
        }

        /**
         * The configuration before the first entry, as raft-rs's clusters begin with one: instead of {@link #bootstrap},
         * whose entries would be others than theirs. The same on each first member, and at every start of it: the log
         * does not hold it. Default none.
         */
        public Builder initialConfiguration(ConfState value) {
            settings.initialConfiguration = value;
            return this;
        }

        /**
         * Who leads a new cluster in term 1 without asking for votes, as the leader in the list of a raftify cluster does:
         * this node counts as having voted for it, and never votes for another in that term. To be given at every start.
         * Default {@link RawNode#NONE}: nobody does. Must not be the node itself, which asks.
         */
        public Builder firstLeader(long value) {
            settings.firstLeader = value;
            return this;
        }

        /**
         * Takes the core's log lines. Default SLF4J, under {@code dev.coracle.raft}, where the core's INFO is DEBUG and
         * its DEBUG is TRACE: it has lines of that level for each write.
         */
        public Builder logger(RaftLogger value) {
            settings.logger = value;
            return this;
        }

        /** Hears the core's events, on the loop. Default {@link RaftObserver#NONE}. */
        public Builder observer(RaftObserver value) {
            settings.observer = value;
            return this;
        }

        /**
         * Hears of reads of the log, of snapshots, of commits and of the state machine, with durations by {@code clock}; what
         * the log itself does, the log tells. Default {@link StorageObserver#NONE}.
         */
        public Builder storageObserver(StorageObserver value, Clock clock) {
            settings.storageObserver = value;
            settings.storageClock = clock;
            return this;
        }

        /**
         * The clock whose time is given to {@link Agent#doWork}, which lets a leader answer {@link RaftNode#leaseRead} from
         * its lease. All members of a cluster must have one then, with the same ticks; of any two of their clocks the
         * faster may run up to a third faster than the other. Null, the default, is none: such reads are as any other.
         */
        public Builder clock(@Nullable Clock value) {
            settings.clock = value;
            return this;
        }

        /** Sends and gets notes that travel with heartbeats. Default {@link HeartbeatNotes#NONE}. */
        public Builder heartbeatNotes(HeartbeatNotes value) {
            settings.heartbeatNotes = value;
            return this;
        }

        /**
         * Checks everything but what {@link dev.coracle.raft.RaftConfig} checks when the node is made: id and ticks.
         *
         * @throws IllegalArgumentException naming the field, the value and the rule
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
