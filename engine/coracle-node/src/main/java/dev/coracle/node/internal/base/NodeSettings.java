package dev.coracle.node.internal.base;

import dev.coracle.node.Clock;
import dev.coracle.node.FirstSnapshotPolicy;
import dev.coracle.node.HeartbeatNotes;
import dev.coracle.node.KeptState;
import dev.coracle.node.StorageObserver;
import dev.coracle.raft.Bootstrap;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.RaftLogger;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RawNode;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The values of a {@code NodeConfig}. Its builder fills in one instance and gives the node a copy, which is never
 * modified.
 */
public final class NodeSettings implements Cloneable {
    /**
     * A fixed overhead that is added to the size of each request. It ensures that a limit on the total size of requests
     * also limits their number.
     */
    public static final int REQUEST_OVERHEAD_BYTES = 128;

    public long group;
    public long id;
    public long tickNanos = 100_000_000;
    public int electionTicks = 10;
    public int heartbeatTicks = 1;
    public boolean preVote = true;
    public boolean checkQuorum = true;
    public boolean shareCommit;
    public boolean durableCommits;
    public Predicate<Entry> usesReserve = entry -> false;
    public String groupName = "";
    public boolean fastFailover;
    public boolean stepDownOnRemoval = true;
    public long maxSizePerMessage = 1 << 20;
    public int maxInflightMessages = 256;
    public long maxInflightBytes = 64 << 20;
    public long maxApplyingBytes = 4 << 20;
    public long maxUncommittedBytes = 64 << 20;
    public int maxProposalBytes = 1 << 20;
    public int requestCapacity = 65_536;
    public long maxPendingBytes = 64 << 20;
    public long priority;
    public BooleanSupplier applicationRunning = () -> true;
    public int inboundCapacity = 65_536;
    public long maxInboundBytes = 64 << 20;
    public long maxBatchBytes = 8 << 20;
    public int maxOutstandingWrites = 4_096;
    public long snapshotEntries = 50_000;
    public long snapshotBytes = 64 << 20;
    public int snapshotGrowthPercent = 50;
    public boolean snapshotEntriesGiven;
    public boolean snapshotBytesGiven;
    public boolean snapshotGrowthGiven;
    public long snapshotIntervalNanos;
    public int catchUpEntries = 5_000;
    public long logCacheBytes = 32 << 20;

    /**
     * The maximum size of the cached log entries that are no longer needed, because this node has applied them and all
     * followers have stored them.
     */
    public long usedLogCacheBytes = 2 << 20;

    /** The memory budgets that this node shares with the other nodes of its host, or null if it shares none. */
    public @Nullable SharedMemoryBudgets budgets;

    /**
     * The phase of this node's ticks, as a fraction of the tick interval. For example, with a phase of 0.25 and an
     * interval of 100 ms, ticks occur at clock times 25 ms, 125 ms and so on. If null, ticks are timed from the node's
     * start.
     */
    public @Nullable Double tickPhase;

    public int failoverRotation;
    public int keptSnapshots = 2;
    public boolean checkpoints;
    public @Nullable FirstSnapshotPolicy firstSnapshot;
    public @Nullable KeptState keptState;
    public List<Bootstrap.Peer> bootstrap = List.of();
    public ConfState initialConfiguration = ConfState.EMPTY;
    public long firstLeader = RawNode.NONE;
    public RaftLogger logger = new Slf4jRaftLogger("");
    public String logPrefix = "";
    public RaftObserver observer = RaftObserver.NONE;
    public StorageObserver storageObserver = StorageObserver.NONE;
    public Clock storageClock = () -> 0;

    @Nullable
    public Clock clock;

    public HeartbeatNotes heartbeatNotes = HeartbeatNotes.NONE;

    /**
     * Returns the size of the largest allowed proposal, including the fixed overhead that memory limits add to each
     * request.
     */
    public long largestEntryBytes() {
        return (long) maxProposalBytes + REQUEST_OVERHEAD_BYTES;
    }

    /** Returns a copy that later changes by the builder do not affect. */
    public NodeSettings copy() {
        try {
            return (NodeSettings) clone();
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }

    /** Throws an {@link IllegalArgumentException} that names the first invalid setting, its value and the rule. */
    public void check() {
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
                maxPendingBytes >= largestEntryBytes(),
                "maxPendingBytes",
                maxPendingBytes,
                "must be at least maxProposalBytes " + maxProposalBytes + " and " + REQUEST_OVERHEAD_BYTES);
        capacity("requestCapacity", requestCapacity);
        capacity("inboundCapacity", inboundCapacity);
        capacity("maxOutstandingWrites", maxOutstandingWrites);
        rule(snapshotGrowthPercent >= 0, "snapshotGrowthPercent", snapshotGrowthPercent, "must not be negative");
        rule(snapshotIntervalNanos >= 0, "snapshotIntervalNanos", snapshotIntervalNanos, "must not be negative");
        rule(catchUpEntries >= 0, "catchUpEntries", catchUpEntries, "must not be negative");
        if (tickPhase != null && !(tickPhase >= 0 && tickPhase < 1)) {
            throw new IllegalArgumentException("tickPhase: " + tickPhase + " must be at least 0 and less than 1");
        }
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
}
