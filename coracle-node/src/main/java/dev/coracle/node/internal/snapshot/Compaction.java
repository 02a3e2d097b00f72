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
 * Lets the log begin later, once a snapshot has made its beginning superfluous: followers that are a little behind, or
 * get a snapshot, shall not need another one. The loop's.
 */
public final class Compaction {
    /** How many times {@link NodeSettings#snapshotBytes} of log are kept for a receiver that has stalled. */
    private static final int STALLED_FACTOR = 8;

    private final NodeSettings settings;
    private final RawNode core;
    private final StoredLog log;
    private final LogStore store;
    private final Ticks ticks;
    private final AtomicLong releasableIndex;
    private final Runnable wakeStorage;
    private final SnapshotReceivers receivers;

    /** Whether the log has a snapshot that {@link #compact} has not seen yet. */
    private boolean hasNewSnapshot;

    /** Whether superfluous entries are still needed, and when that was last checked. */
    private boolean retainsForFollowers;

    private long checkedAtTick;
    private long checkedLastIndex;

    /** The size of the last snapshot that was taken here. Only such a snapshot starts a compaction. */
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
        // The store may have more than was kept before the restart, since it deletes whole files.
        log.compact(firstForCatchUp() - 1);
    }

    /** The first entry that is kept for followers that are a little behind. */
    private long firstForCatchUp() {
        long end = log.snapshotMetadata().index() + 1;
        long low = Math.max(log.firstIndex(), end - settings.catchUpEntries);
        return low >= end ? low : store.lowestWithin(settings.group, low, end, settings.snapshotBytes);
    }

    /** Notes that the log has a newer snapshot, and its size. */
    void snapshotAdvanced(long bytes) {
        hasNewSnapshot = true;
        stateBytes = bytes;
    }

    /** Notes that a follower is sent a snapshot. */
    void snapshotSent(long peer, long index) {
        receivers.sent(peer, index);
    }

    /** Frees the memory of entries that are applied and that every follower has. */
    public void appliedTo(long index) {
        if (log.mayHoldUsedEntries()) {
            log.evictUsed(core.status().progress().stream()
                    .mapToLong(Status.PeerProgress::match)
                    .reduce(index, Math::min));
        }
    }

    /** Releases what nobody needs of the entries that are superfluous. */
    public void compact() {
        // Only a log that grows can use up the room quickly.
        int pauseTicks = log.lastIndex() == checkedLastIndex ? settings.electionTicks : 1;
        if (!hasNewSnapshot && (!retainsForFollowers || ticks.now() - checkedAtTick < pauseTicks)) {
            return;
        }
        long end = log.snapshotMetadata().index() + 1;
        long first = firstForCatchUp();
        Status status = core.status();
        // Reaching the last snapshot is not enough: the next one may be about to leave the receiver behind again.
        receivers.update(status, hasNewSnapshot ? first : Long.MAX_VALUE);
        long kept = first;
        for (Status.PeerProgress peer : status.progress()) {
            kept = keepFor(peer, kept, end);
        }
        // What is being read stays, too.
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

    /** Lowers {@code kept} to what a member lacks, unless the entries from there up to {@code end} take too much. */
    private long keepFor(Status.PeerProgress peer, long kept, long end) {
        long bytes = settings.checkpoints ? stateBytes : 0;
        long mayLack = peer.match() + 1;
        // A member that has not answered this leader may also lack entries before the one at which it is probed.
        long lacks = peer.match() == 0 ? peer.next() : mayLack;
        SnapshotReceivers.Receiver receiver = receivers.get(peer.id());
        if (receiver != null) {
            long stalledBytes = Math.min(settings.snapshotBytes, Long.MAX_VALUE / STALLED_FACTOR) * STALLED_FACTOR;
            bytes = receiver.stalled ? Math.max(bytes, stalledBytes) : Long.MAX_VALUE;
            mayLack = receiver.needed;
            lacks = receiver.needed;
        }
        // No more than remains spare, which is half of what would be spare without these entries.
        bytes = Math.min(bytes, store.spareBytes());
        long low = Math.max(mayLack, log.firstIndex());
        if (bytes <= 0 || low >= kept || low > lacks) {
            return kept;
        }
        long lowest = store.lowestWithin(settings.group, low, end, bytes);
        return lowest <= lacks ? Math.min(kept, lowest) : kept;
    }
}
