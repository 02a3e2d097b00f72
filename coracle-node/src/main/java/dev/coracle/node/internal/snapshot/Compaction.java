package dev.coracle.node.internal.snapshot;

import dev.coracle.node.LogStore;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.Ticks;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.node.internal.work.Channels;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Status;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Discards the log entries that a snapshot has made unnecessary. It keeps enough entries that a follower which is
 * slightly behind, or is receiving a snapshot, does not need another snapshot. Used only by the node's event loop.
 */
public final class Compaction {
    /**
     * Limits the log that is kept for a follower which was sent a snapshot but is not catching up. The limit is this
     * many times the setting {@code snapshotBytes}.
     */
    private static final int STALLED_FACTOR = 8;

    private final NodeSettings settings;
    private final RawNode core;
    private final StoredLog log;
    private final LogStore store;
    private final Ticks ticks;
    private final AtomicLong releasableIndex;
    private final Runnable wakeStorage;
    private final SnapshotReceivers receivers;

    /** Whether the log has recorded a new snapshot since the last call of {@link #compact}. */
    private boolean hasNewSnapshot;

    /**
     * Whether the last compaction kept extra entries that a follower or a disk read in progress still needed. If so,
     * compaction is retried later.
     */
    private boolean retainsForFollowers;

    private long checkedAtTick;
    private long checkedLastIndex;

    /** The size of the last snapshot that this node took, as an estimate of the state's size. */
    private long stateBytes;

    public Compaction(
            NodeSettings settings, RawNode core, StoredLog log, LogStore store, Ticks ticks, Channels channels) {
        this.settings = settings;
        this.core = core;
        this.log = log;
        this.store = store;
        this.ticks = ticks;
        this.releasableIndex = channels.releasableIndex();
        this.wakeStorage = channels.wakeStorage();
        this.receivers = new SnapshotReceivers(settings, ticks);
        log.includeRetained();
        // The store deletes only whole files, so it may still hold entries that were compacted before the restart.
        log.compact(firstForCatchUp() - 1);
    }

    /** Returns the index of the oldest entry to keep for followers that are slightly behind the snapshot. */
    private long firstForCatchUp() {
        long end = log.snapshotMetadata().index() + 1;
        long low = Math.max(log.firstIndex(), end - settings.catchUpEntries);
        return low >= end ? low : store.lowestWithin(settings.group, low, end, settings.snapshotBytes);
    }

    /**
     * Records that the log has a newer snapshot of this size, so that the next {@link #compact} discards the entries
     * that it covers.
     */
    void snapshotAdvanced(long bytes) {
        hasNewSnapshot = true;
        stateBytes = bytes;
    }

    /** Records that a follower is being sent the snapshot at {@code index}, so that the entries after it are kept. */
    void snapshotSent(long peer, long index) {
        receivers.sent(peer, index);
    }

    /** Evicts entries from the in-memory cache once they are applied and every follower has stored them. */
    public void appliedTo(long index) {
        if (log.mayHoldUsedEntries()) {
            log.evictUsed(core.status().progress().stream()
                    .mapToLong(Status.PeerProgress::match)
                    .reduce(index, Math::min));
        }
    }

    /**
     * Discards the entries that the snapshot covers and that no follower needs any more. Called in each iteration of
     * the event loop.
     */
    public void compact() {
        // Retry compaction in every tick while the log is growing, since it may fill the disk. Otherwise once per
        // election timeout is enough.
        int pauseTicks = log.lastIndex() == checkedLastIndex ? settings.electionTicks : 1;
        if (!hasNewSnapshot && (!retainsForFollowers || ticks.now() - checkedAtTick < pauseTicks)) {
            return;
        }
        long end = log.snapshotMetadata().index() + 1;
        long first = firstForCatchUp();
        Status status = core.status();
        // Stop keeping entries for a follower only when a new snapshot is taken and the follower needs nothing before
        // the index "first". Reaching the previous snapshot is not enough, since the next compaction could leave it
        // behind again.
        receivers.update(status, hasNewSnapshot ? first : Long.MAX_VALUE);
        long kept = first;
        for (Status.PeerProgress peer : status.progress()) {
            kept = keepFor(peer, kept, end);
        }
        // Entries that are being read from disk are kept, so the log may be compacted less than requested.
        long upTo = log.compact(kept - 1);
        hasNewSnapshot = false;
        retainsForFollowers = upTo < first - 1;
        checkedAtTick = ticks.now();
        checkedLastIndex = log.lastIndex();
        if (upTo > releasableIndex.get()) {
            releasableIndex.set(upTo);
            wakeStorage.run();
        }
    }

    /**
     * Returns the index of the oldest entry to keep, taking one more peer into account. If the peer lacks entries
     * before {@code kept}, the result is lowered to include them, provided that they do not take too much space.
     */
    private long keepFor(Status.PeerProgress peer, long kept, long end) {
        long bytes = settings.checkpoints ? stateBytes : 0;
        long mayLack = peer.match() + 1;
        // A match index of 0 means that the peer has not answered this leader yet. Its next index is then only a guess,
        // and it may also lack earlier entries.
        long lacks = peer.match() == 0 ? peer.next() : mayLack;
        SnapshotReceivers.Receiver receiver = receivers.get(peer.id());
        if (receiver != null) {
            long stalledBytes = Math.min(settings.snapshotBytes, Long.MAX_VALUE / STALLED_FACTOR) * STALLED_FACTOR;
            bytes = receiver.stalled ? Math.max(bytes, stalledBytes) : Long.MAX_VALUE;
            mayLack = receiver.needed;
            lacks = receiver.needed;
        }
        // The entries kept for a peer must not be larger than the log's remaining free space. So they never use more
        // than half of the space that is available to them.
        bytes = Math.min(bytes, store.spareBytes());
        long low = Math.max(mayLack, log.firstIndex());
        if (bytes <= 0 || low >= kept || low > lacks) {
            return kept;
        }
        long lowest = store.lowestWithin(settings.group, low, end, bytes);
        return lowest <= lacks ? Math.min(kept, lowest) : kept;
    }
}
