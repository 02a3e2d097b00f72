package dev.coracle.node.internal.snapshot;

import dev.coracle.node.FirstSnapshotPolicy;
import dev.coracle.node.internal.apply.StateMachineCallMonitor;
import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.RaftTickClock;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements a {@link FirstSnapshotPolicy}: decides when the node's first snapshot is due, and which committed entries
 * wait for it. Used only by the node's event loop.
 */
public final class FirstSnapshotBarrier {
    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);
    private static final long UNKNOWN = Long.MAX_VALUE;

    /** The longest pause between attempts at a required snapshot, in election timeouts. */
    private static final long MAX_REQUIRED_BACKOFF = 8;

    private final NodeSettings settings;
    private final @Nullable FirstSnapshotPolicy policy;
    private final StoredLog log;
    private final StateMachineCallMonitor activity;
    private final RaftTickClock ticks;

    /** The index of the last entry that is replayed before the snapshot, or 0. */
    private final long replayedIndex;

    /** The index after which the snapshot is due. A node that has joined learns it from its first command. */
    private long dueIndex;

    private boolean holding;

    /** The index of the entry that waits, while {@link #holding} is true. */
    private long heldIndex;

    /** The index of the last entry that waited for a snapshot which failed, or 0. No command waits after that. */
    private long liftedIndex;

    /** Whether the written snapshot waits for later entries, which therefore must not wait for it. */
    private boolean awaitsEntries;

    private long retryAtTick;
    private long backoffTicks;

    public FirstSnapshotBarrier(
            NodeSettings settings, StoredLog log, StateMachineCallMonitor activity, RaftTickClock ticks) {
        this.settings = settings;
        this.log = log;
        this.activity = activity;
        this.ticks = ticks;
        policy = settings.firstSnapshot;
        replayedIndex =
                policy != null && policy.replaysFirst() ? log.recoveredState().commit() : 0;
        dueIndex = policy != null && policy.isFounder()
                ? Math.max(replayedIndex, Math.max(1, settings.bootstrap.size()))
                : UNKNOWN;
        backoffTicks = settings.electionTicks;
    }

    /** Returns how many of the next committed entries may be applied now. The caller must queue that many. */
    public int admit(List<Entry> entries) {
        holding = false;
        if (policy == null || awaitsEntries || log.snapshotMetadata().index() > 0) {
            return entries.size();
        }
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            boolean isChange = entry.type() != EntryType.NORMAL;
            boolean isCommand = !isChange && policy.isCommand(entry);
            if (isCommand && dueIndex == UNKNOWN) {
                dueIndex = Math.max(replayedIndex, entry.index());
            }
            // A configuration change waits too, so that a member which it adds is sent a snapshot instead of the log.
            if ((isChange || (isCommand && liftedIndex == 0)) && entry.index() > Math.max(dueIndex, liftedIndex)) {
                heldIndex = entry.index();
                holding = activity.appliedIndex() < entry.index() - 1 || !policy.isPostponed();
                if (holding) {
                    return i;
                }
            }
        }
        return entries.size();
    }

    /** Returns whether committed entries are waiting for the first snapshot. */
    public boolean isHolding() {
        return holding;
    }

    /** Returns whether a node that has no snapshot should begin one now. */
    boolean isDue() {
        return policy != null
                && activity.appliedIndex() >= dueIndex
                && ((holding && !policy.isRequired()) || (ticks.now() >= retryAtTick && !policy.isDeferred()))
                && !policy.isPostponed();
    }

    void setAwaitsEntries(boolean value) {
        awaitsEntries = value;
    }

    void onSnapshotFailed() {
        retryAtTick = ticks.now() + backoffTicks;
        backoffTicks += Math.min(backoffTicks, Integer.MAX_VALUE);
        if (policy != null && policy.isRequired()) {
            backoffTicks = Math.min(backoffTicks, MAX_REQUIRED_BACKOFF * settings.electionTicks);
        } else if (holding) {
            liftedIndex = heldIndex;
            LOGGER.warn(
                    "{}node {} applies commands although its first snapshot has failed. Until a snapshot succeeds, a"
                            + " restart replays the whole log, so first reset any state that is kept outside the heap",
                    settings.logPrefix,
                    Long.toUnsignedString(settings.id));
        }
    }
}
