package dev.coracle.node.internal.snapshot;

import dev.coracle.node.LogStore;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.RaftTickClock;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.node.internal.work.WorkerQueues;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Status;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Discards the log entries that a snapshot has made unnecessary. It keeps enough entries that a follower which is
 * slightly behind, or is receiving a snapshot, does not need another snapshot. Used only by the node's event loop.
 */
public final class LogCompactor {
    /**
     * Limits the log that a leader keeps for a follower which was sent a snapshot but has stopped catching up. The
     * limit is {@code STALLED_FACTOR * snapshotBytes} bytes.
     */
    private static final int STALLED_FACTOR = 8;

    private final NodeSettings settings;
    private final LogSizeLimits logLimits;
    private final RawNode core;
    private final StoredLog log;
    private final LogStore store;
    private final RaftTickClock ticks;

    /** Supplies the index of the oldest entry that the state machine still needs. */
    private final LongSupplier firstNeeded;

    private final AtomicLong releasableIndex;
    private final Runnable wakeStorage;
    private final FollowerCatchUpTracker receivers;

    /** Whether the log has recorded a new snapshot since the last call of {@link #compact}. */
    private boolean hasNewSnapshot;

    /**
     * Whether the last compaction kept extra entries because a follower or an ongoing disk read still needed them. If
     * so, compaction is retried later.
     */
    private boolean retainsForFollowers;

    /**
     * The limit on the size of the retained log entries that applied at the last compaction. The limit shrinks as the
     * disk fills up. Once it has halved, the log is compacted again without waiting for a new snapshot.
     */
    private long allowedBytes;

    private long checkedAtTick;
    private long checkedLastIndex;

    // The last tick at which the log had grown, and the log's last index at that tick.
    private long grewAtTick;
    private long seenLastIndex;

    /**
     * The size in bytes of the last snapshot that this node took. It is used as an estimate of the size of the state
     * machine's data.
     */
    private long stateBytes;

    public LogCompactor(
            NodeSettings settings,
            LogSizeLimits logLimits,
            RawNode core,
            StoredLog log,
            LogStore store,
            RaftTickClock ticks,
            LongSupplier firstNeeded,
            WorkerQueues channels) {
        this.settings = settings;
        this.logLimits = logLimits;
        this.allowedBytes = logLimits.beforeSnapshot();
        this.core = core;
        this.log = log;
        this.store = store;
        this.ticks = ticks;
        this.firstNeeded = firstNeeded;
        this.releasableIndex = channels.releasableIndex();
        this.wakeStorage = channels.wakeStorage();
        this.receivers = new FollowerCatchUpTracker(settings, ticks);
        log.includeRetained();
        // Repeat the last compaction. The log store deletes only whole files, so after a restart it may again contain
        // entries that had already been compacted.
        log.compact(firstForCatchUp() - 1);
    }

    /** Returns the index of the oldest entry to keep for followers that are slightly behind the snapshot. */
    private long firstForCatchUp() {
        long end = log.snapshotMetadata().index() + 1;
        long low = Math.max(oldestRetainable(), end - settings.catchUpEntries);
        return low >= end ? low : store.lowestWithin(settings.group, low, end, logLimits.beforeSnapshot());
    }

    /** Excludes entry 1, so that a new member is sent a snapshot instead of replaying the log into its own state. */
    private long oldestRetainable() {
        boolean dropsFirst =
                settings.firstSnapshot != null && log.snapshotMetadata().index() > 0;
        return Math.max(log.firstIndex(), dropsFirst ? 2 : 1);
    }

    /**
     * Notes that the log has recorded a new snapshot, whose size is {@code bytes}. The next {@link #compact} then
     * discards the entries that the snapshot covers.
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
            log.evictUsed(usedUpTo(index));
        }
    }

    /**
     * Evicts entries from this node's log cache, to free the shared cache memory for other Raft groups. Called at each
     * tick.
     *
     * <p>Normally, an entry is evicted once the state machine has applied it and all followers have stored it. If the
     * log has not grown for an election timeout, all entries are evicted. A follower or state machine that still needs
     * them by then is so slow that it can read them from disk.
     */
    public void shrinkCache(long applied) {
        if (log.lastIndex() != seenLastIndex) {
            seenLastIndex = log.lastIndex();
            grewAtTick = ticks.now();
        }
        if (log.hasCachedEntries()) {
            log.shrinkCache(ticks.now() - grewAtTick > settings.electionTicks ? log.lastIndex() : usedUpTo(applied));
        }
    }

    private long usedUpTo(long applied) {
        return core.status().progress().stream()
                .mapToLong(Status.PeerProgress::match)
                .reduce(applied, Math::min);
    }

    /**
     * Discards the entries that the snapshot covers and that no follower needs any more. Called in each iteration of
     * the event loop.
     */
    public void compact() {
        // If entries were kept for lagging followers, retry compaction at every tick while the log is growing, because
        // it may fill the disk. While the log is not growing, retry once per election timeout.
        int pauseTicks = log.lastIndex() == checkedLastIndex ? settings.electionTicks : 1;
        boolean needsSpace = allowedBytes > 0 && logLimits.beforeSnapshot() <= allowedBytes / 2;
        if (!hasNewSnapshot && !needsSpace && (!retainsForFollowers || ticks.now() - checkedAtTick < pauseTicks)) {
            return;
        }
        long end = log.snapshotMetadata().index() + 1;
        long first = firstForCatchUp();
        Status status = core.status();
        // Stop retaining entries for snapshot receivers that have caught up to "first", the oldest entry that is kept
        // anyway. Do so only right after a new snapshot, when "first" is near the end of the log. At other times such a
        // follower could still be far behind.
        receivers.update(status, hasNewSnapshot ? first : Long.MAX_VALUE);
        long needed = firstNeeded.getAsLong();
        long kept = needed < first && store.spareBytes() > 0 ? Math.max(needed, log.firstIndex()) : first;
        for (Status.PeerProgress peer : status.progress()) {
            kept = keepFor(peer, kept, end);
        }
        kept = Math.max(kept, oldestRetainable());
        // The log does not discard entries that are currently being read from disk, so upTo may be lower than
        // requested.
        long upTo = log.compact(kept - 1);
        hasNewSnapshot = false;
        retainsForFollowers = upTo < first - 1;
        allowedBytes = logLimits.beforeSnapshot();
        checkedAtTick = ticks.now();
        checkedLastIndex = log.lastIndex();
        if (upTo > releasableIndex.get()) {
            releasableIndex.set(upTo);
            wakeStorage.run();
        }
    }

    /**
     * Returns the index of the oldest entry that the log must keep so that a peer can catch up without a snapshot.
     * Returns {@code kept} if the peer needs no entries before that index, or if the entries that it needs would take
     * too much space.
     *
     * @param kept the index of the oldest entry that is kept regardless of this peer
     */
    private long keepFor(Status.PeerProgress peer, long kept, long end) {
        long bytes = settings.checkpoints ? stateBytes : 0;
        long mayLack = peer.match() + 1;
        // Estimate the first entry that the peer is missing. Normally this is the entry after its match index. But a
        // match index of 0 only means that the peer has not responded to this leader yet. In that case, the peer's next
        // index is the better estimate.
        long lacks = peer.match() == 0 ? peer.next() : mayLack;
        FollowerCatchUpTracker.Receiver receiver = receivers.get(peer.id());
        if (receiver != null) {
            long stalledBytes = Math.min(settings.snapshotBytes, Long.MAX_VALUE / STALLED_FACTOR) * STALLED_FACTOR;
            bytes = receiver.stalled ? Math.max(bytes, stalledBytes) : Long.MAX_VALUE;
            mayLack = receiver.needed;
            lacks = receiver.needed;
        }
        // Limit the entries kept for a lagging peer to the free disk space, so that they cannot fill the disk. If
        // several Raft groups share the disk, use only a quarter of the free space.
        bytes = Math.min(bytes, store.spareBytes() / (settings.budgets == null ? 1 : 4));
        long low = Math.max(mayLack, log.firstIndex());
        if (bytes <= 0 || low >= kept || low > lacks) {
            return kept;
        }
        long lowest = store.lowestWithin(settings.group, low, end, bytes);
        return lowest <= lacks ? Math.min(kept, lowest) : kept;
    }
}
