package dev.coracle.node;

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
    long group;
    long id;
    long tickNanos = 100_000_000;
    int electionTicks = 10;
    int heartbeatTicks = 1;
    boolean preVote = true;
    boolean checkQuorum = true;
    boolean shareCommit;
    boolean fastFailover;
    boolean stepDownOnRemoval = true;
    long maxSizePerMessage = 1 << 20;
    int maxInflightMessages = 256;
    long maxInflightBytes = 64 << 20;
    long maxApplyingBytes = 4 << 20;
    long maxUncommittedBytes = 64 << 20;
    int maxProposalBytes = 1 << 20;
    int requestCapacity = 65_536;
    long maxPendingBytes = 64 << 20;
    long priority;
    int inboundCapacity = 65_536;
    long maxInboundBytes = 64 << 20;
    long maxBatchBytes = 8 << 20;
    int maxOutstandingWrites = 4_096;
    long snapshotEntries = 50_000;
    long snapshotBytes = 64 << 20;
    int snapshotGrowthPercent = 50;
    boolean snapshotEntriesGiven;
    boolean snapshotBytesGiven;
    boolean snapshotGrowthGiven;
    long snapshotIntervalNanos;
    int catchUpEntries = 5_000;
    long logCacheBytes = 32 << 20;

    /** How much of the cache may be entries that are applied, and that every follower has. */
    long usedLogCacheBytes = 2 << 20;

    int keptSnapshots = 2;
    boolean checkpoints;
    List<Bootstrap.Peer> bootstrap = List.of();
    ConfState initialConfiguration = ConfState.EMPTY;
    long firstLeader = RawNode.NONE;
    RaftLogger logger = new Slf4jRaftLogger();
    RaftObserver observer = RaftObserver.NONE;
    StorageObserver storageObserver = StorageObserver.NONE;
    Clock storageClock = () -> 0;

    @Nullable
    Clock clock;

    HeartbeatNotes heartbeatNotes = HeartbeatNotes.NONE;

    private NodeConfig() {}

    /** These values as they are now; the builder may change its own. */
    private NodeConfig copy() {
        try {
            return (NodeConfig) clone();
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    /** A builder with the defaults. Only the id has none. */
    public static Builder builder() {
        return new Builder();
    }

    /** The node's id, unsigned. */
    public long id() {
        return id;
    }

    /** The group that the node is a member of. */
    public long group() {
        return group;
    }

    /** The length of a tick. */
    public long tickNanos() {
        return tickNanos;
    }

    /** The number of ticks in an election timeout. */
    public int electionTicks() {
        return electionTicks;
    }

    private void check() {
        positive("tickNanos", tickNanos);
        positive("maxSizePerMessage", maxSizePerMessage);
        positive("maxApplyingBytes", maxApplyingBytes);
        positive("maxUncommittedBytes", maxUncommittedBytes);
        positive("maxProposalBytes", maxProposalBytes);
        positive("maxInboundBytes", maxInboundBytes);
        positive("maxBatchBytes", maxBatchBytes);
        positive("snapshotEntries", snapshotEntries);
        positive("snapshotBytes", snapshotBytes);
        positive("keptSnapshots", keptSnapshots);
        positive("logCacheBytes", logCacheBytes);
        positive("heartbeatTicks", heartbeatTicks);
        positive("maxInflightMessages", maxInflightMessages);
        rule(
                electionTicks > heartbeatTicks,
                "electionTicks",
                electionTicks,
                "must be greater than heartbeatTicks " + heartbeatTicks);
        rule(
                maxInflightBytes >= maxSizePerMessage,
                "maxInflightBytes",
                maxInflightBytes,
                "must be at least maxSizePerMessage " + maxSizePerMessage);
        rule(
                maxPendingBytes >= (long) maxProposalBytes + Request.OVERHEAD_BYTES,
                "maxPendingBytes",
                maxPendingBytes,
                "must be at least maxProposalBytes " + maxProposalBytes + " and " + Request.OVERHEAD_BYTES);
        capacity("requestCapacity", requestCapacity);
        capacity("inboundCapacity", inboundCapacity);
        capacity("maxOutstandingWrites", maxOutstandingWrites);
        rule(snapshotGrowthPercent >= 0, "snapshotGrowthPercent", snapshotGrowthPercent, "must not be negative");
        rule(snapshotIntervalNanos >= 0, "snapshotIntervalNanos", snapshotIntervalNanos, "must not be negative");
        rule(catchUpEntries >= 0, "catchUpEntries", catchUpEntries, "must not be negative");
        rule(id != 0, "id", id, "must not be 0");
        rule(firstLeader == RawNode.NONE || firstLeader != id, "firstLeader", firstLeader, "must be another node");
        rule(
                bootstrap.isEmpty() || initialConfiguration.equals(ConfState.EMPTY),
                "bootstrap",
                bootstrap.size(),
                "first members must not be given with an initialConfiguration");
    }

    private static void positive(String field, long value) {
        rule(value > 0, field, value, "must be greater than 0");
    }

    private static void capacity(String field, int value) {
        rule(value >= 2 && value <= 1 << 24, field, value, "must be between 2 and " + (1 << 24));
    }

    private static void rule(boolean holds, String field, long value, String rule) {
        if (!holds) {
            throw new IllegalArgumentException(field + ": " + value + " " + rule);
        }
    }

    /** Collects the values. Each method's text says the rule that {@link #build} checks. */
    public static final class Builder {
        private final NodeConfig config = new NodeConfig();
        private boolean catchUpEntriesGiven;
        private boolean keptSnapshotsGiven;

        private Builder() {}

        /** The group that the node is a member of; names it in the log, the snapshots and messages. Default 0. */
        public Builder group(long value) {
            config.group = value;
            return this;
        }

        /** The node's id, unsigned: neither 0 nor one of the core's thread ids. */
        public Builder id(long value) {
            config.id = value;
            return this;
        }

        /** The length of a tick, the unit of elections and heartbeats. Greater than 0, default 100 ms. */
        public Builder tickNanos(long value) {
            config.tickNanos = value;
            return this;
        }

        /** How many ticks a follower waits for its leader. More than {@link #heartbeatTicks}, default 10. */
        public Builder electionTicks(int value) {
            config.electionTicks = value;
            return this;
        }

        /** How many ticks lie between two heartbeats. Greater than 0, default 1. */
        public Builder heartbeatTicks(int value) {
            config.heartbeatTicks = value;
            return this;
        }

        /** Whether the node asks for pre-votes before an election (thesis §9.6). Default true. */
        public Builder preVote(boolean value) {
            config.preVote = value;
            return this;
        }

        /** Whether a leader that does not hear from a quorum steps down. Default true. */
        public Builder checkQuorum(boolean value) {
            config.checkQuorum = value;
            return this;
        }

        /**
         * Whether messages about votes carry the commit index, as raft-rs's do, so that members learn without a leader
         * that a configuration change is committed. Peers without this option ignore it. Default false.
         */
        public Builder shareCommit(boolean value) {
            config.shareCommit = value;
            return this;
        }

        /**
         * Whether followers elect another leader at once when the transport reports that theirs {@linkplain
         * Transport.Inbound#connectionRefused refuses connections}. It needs pre-vote and check-quorum, and has no effect
         * while {@link RaftNode#leaseRead} is in use. The leader adds a byte to the context of its heartbeats, which peers
         * without this option return unread. Default false.
         */
        public Builder fastFailover(boolean value) {
            config.fastFailover = value;
            return this;
        }

        /** Whether a leader that is removed or made a learner steps down. Default true. */
        public Builder stepDownOnRemoval(boolean value) {
            config.stepDownOnRemoval = value;
            return this;
        }

        /** How many bytes of entries a message carries at most; one entry always goes. Greater than 0, default 1 MiB. */
        public Builder maxSizePerMessage(long value) {
            config.maxSizePerMessage = value;
            return this;
        }

        /** How many appends may be on their way to a follower. Greater than 0, default 256. */
        public Builder maxInflightMessages(int value) {
            config.maxInflightMessages = value;
            return this;
        }

        /** How many bytes may be on their way to a follower. At least {@link #maxSizePerMessage}, default 64 MiB. */
        public Builder maxInflightBytes(long value) {
            config.maxInflightBytes = value;
            return this;
        }

        /** How many bytes of committed entries may wait for the state machine. Greater than 0, default 4 MiB. */
        public Builder maxApplyingBytes(long value) {
            config.maxApplyingBytes = value;
            return this;
        }

        /**
         * How many bytes of proposals may be in a leader's log and not applied; one proposal always may. Greater than 0,
         * default 64 MiB.
         */
        public Builder maxUncommittedBytes(long value) {
            config.maxUncommittedBytes = value;
            return this;
        }

        /**
         * How large a proposal or an encoded configuration change may be. Greater than 0, at most {@link
         * LogStore#maxEntryBytes}, and the same on all members: an entry that a follower's log cannot hold stops that
         * follower. Default 1 MiB.
         */
        public Builder maxProposalBytes(int value) {
            config.maxProposalBytes = value;
            return this;
        }

        /** How many requests may wait for the loop. At least 2, default 65,536. Rounded up to a power of two. */
        public Builder requestCapacity(int value) {
            config.requestCapacity = value;
            return this;
        }

        /**
         * How many bytes of requests may be open, each counting its data and 128 bytes besides. At least {@link
         * #maxProposalBytes} and those 128, default 64 MiB.
         */
        public Builder maxPendingBytes(long value) {
            config.maxPendingBytes = value;
            return this;
        }

        /**
         * How much this node is to lead: see {@link dev.coracle.raft.RaftConfig.Builder#priority}. It does not count in a
         * transfer, against a log that ends in a later term, or while this node could not serve as a leader. Default 0.
         */
        public Builder priority(long value) {
            config.priority = value;
            return this;
        }

        /** How many messages may wait for the loop. At least 2, default 65,536. Rounded up to a power of two. */
        public Builder inboundCapacity(int value) {
            config.inboundCapacity = value;
            return this;
        }

        /** How many bytes of messages may wait for the loop; one always may. Greater than 0, default 64 MiB. */
        public Builder maxInboundBytes(long value) {
            config.maxInboundBytes = value;
            return this;
        }

        /**
         * How many bytes of entries the storage thread writes at most between two syncs; one entry is always written.
         * Greater than 0, default 8 MiB.
         */
        public Builder maxBatchBytes(long value) {
            config.maxBatchBytes = value;
            return this;
        }

        /**
         * How many writes may be handed to the storage thread and not yet be back. With half as many the node takes no
         * more entries: proposals wait, appends are lost and will be sent again. With all of them it stands still, as if
         * its process were stopped, until the disk has caught up. At least 2, default 4,096.
         */
        public Builder maxOutstandingWrites(int value) {
            config.maxOutstandingWrites = value;
            return this;
        }

        /** After how many applied entries a snapshot is taken. Greater than 0, default 50,000. */
        public Builder snapshotEntries(long value) {
            config.snapshotEntries = value;
            config.snapshotEntriesGiven = true;
            return this;
        }

        /** After how many bytes of applied entries a snapshot is taken. Greater than 0, default 64 MiB. */
        public Builder snapshotBytes(long value) {
            config.snapshotBytes = value;
            config.snapshotBytesGiven = true;
            return this;
        }

        /**
         * By how much of what the last snapshot took, in percent, the log must have grown besides, once snapshots take
         * more than 4 MiB: or a growing state would be written again and again. A restart restores the snapshot and
         * applies that much more. Not negative; with 0 the other limits alone decide. The default is 50, and does not apply
         * to a {@link #snapshotEntries} or {@link #snapshotBytes} that is set.
         */
        public Builder snapshotGrowthPercent(int value) {
            config.snapshotGrowthPercent = value;
            config.snapshotGrowthGiven = true;
            return this;
        }

        /**
         * How long after a snapshot the next one is taken, if anything was applied since; 0 for no such limit. Not
         * negative, default 0: entries and bytes bound how long a restart takes and how much disk the log does, and a
         * quiet node need not write.
         */
        public Builder snapshotIntervalNanos(long value) {
            config.snapshotIntervalNanos = value;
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
            config.catchUpEntries = value;
            catchUpEntriesGiven = true;
            return this;
        }

        /**
         * How many bytes of entries at the end of the log are kept in memory, and never more than about 9,000 entries;
         * older ones are read from the disk when a follower that is behind, or the state machine, needs them. Greater
         * than 0. The default is up to 32 MiB while a follower or the state machine lags, and about 2 MiB otherwise.
         */
        public Builder logCacheBytes(long value) {
            config.logCacheBytes = value;
            config.usedLogCacheBytes = value;
            return this;
        }

        /** How many snapshots are kept. Greater than 0, default 2. */
        public Builder keptSnapshots(int value) {
            config.keptSnapshots = value;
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
            config.checkpoints = value;
            return this;
        }

        /**
         * The first members of a new cluster, the same on each of them. They count only while the log is empty: without
         * them a node with an empty log waits to be added by others. Default none.
         */
        public Builder bootstrap(List<Bootstrap.Peer> value) {
            config.bootstrap = List.copyOf(value);
            return this;
        }

        /**
         * The configuration before the first entry, as raft-rs's clusters begin with one: instead of {@link #bootstrap},
         * whose entries would be others than theirs. The same on each first member, and at every start of it: the log
         * does not hold it. Default none.
         */
        public Builder initialConfiguration(ConfState value) {
            config.initialConfiguration = value;
            return this;
        }

        /**
         * Who leads a new cluster in term 1 without asking for votes, as the leader in the list of a raftify cluster does:
         * this node counts as having voted for it, and never votes for another in that term. To be given at every start.
         * Default {@link RawNode#NONE}: nobody does. Must not be the node itself, which asks.
         */
        public Builder firstLeader(long value) {
            config.firstLeader = value;
            return this;
        }

        /**
         * Takes the core's log lines. Default SLF4J, under {@code dev.coracle.raft}, where the core's INFO is DEBUG and
         * its DEBUG is TRACE: it has lines of that level for each write.
         */
        public Builder logger(RaftLogger value) {
            config.logger = value;
            return this;
        }

        /** Hears the core's events, on the loop. Default {@link RaftObserver#NONE}. */
        public Builder observer(RaftObserver value) {
            config.observer = value;
            return this;
        }

        /**
         * Hears of reads of the log, of snapshots, of commits and of the state machine, with durations by {@code clock}; what
         * the log itself does, the log tells. Default {@link StorageObserver#NONE}.
         */
        public Builder storageObserver(StorageObserver value, Clock clock) {
            config.storageObserver = value;
            config.storageClock = clock;
            return this;
        }

        /**
         * The clock whose time is given to {@link Agent#doWork}, which lets a leader answer {@link RaftNode#leaseRead} from
         * its lease. All members of a cluster must have one then, with the same ticks; of any two of their clocks the
         * faster may run up to a third faster than the other. Null, the default, is none: such reads are as any other.
         */
        public Builder clock(@Nullable Clock value) {
            config.clock = value;
            return this;
        }

        /** Sends and gets notes that travel with heartbeats. Default {@link HeartbeatNotes#NONE}. */
        public Builder heartbeatNotes(HeartbeatNotes value) {
            config.heartbeatNotes = value;
            return this;
        }

        /**
         * Checks everything but what {@link dev.coracle.raft.RaftConfig} checks when the node is made: id and ticks.
         *
         * @throws IllegalArgumentException naming the field, the value and the rule
         */
        public NodeConfig build() {
            config.check();
            NodeConfig built = config.copy();
            if (built.checkpoints) {
                built.snapshotEntries = built.snapshotEntriesGiven ? built.snapshotEntries : 250_000;
                built.catchUpEntries = catchUpEntriesGiven ? built.catchUpEntries : Integer.MAX_VALUE;
                built.keptSnapshots = keptSnapshotsGiven ? built.keptSnapshots : 1;
            }
            return built;
        }
    }
}
