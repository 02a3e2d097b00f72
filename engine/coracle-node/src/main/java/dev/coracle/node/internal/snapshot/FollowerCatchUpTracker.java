package dev.coracle.node.internal.snapshot;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.RaftTickClock;
import dev.coracle.raft.Status;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks each follower that was sent a snapshot, until it has caught up with the log entries that follow the snapshot.
 * If the leader compacted those entries meanwhile, the follower would need another snapshot, possibly again and again.
 * Used only by the node's event loop.
 */
final class FollowerCatchUpTracker {
    /** A follower counts as stalled if its lag has not shrunk for this many election timeouts. */
    private static final int STALL_TIMEOUTS = 30;

    /** The progress of one follower that was sent a snapshot, as of the last {@link #update}. */
    static final class Receiver {
        private final long snapshot;
        private long minLag = Long.MAX_VALUE;
        private long gainedAtTick;

        /** The index of the first log entry that the follower needs. */
        long needed;

        /** Whether the follower has stopped, or catches up more slowly than the log grows. */
        boolean stalled;

        Receiver(long snapshot) {
            this.snapshot = snapshot;
        }
    }

    private final RaftTickClock ticks;
    private final long stallTicks;
    private final Map<Long, Receiver> receivers = new LinkedHashMap<>();

    FollowerCatchUpTracker(NodeSettings settings, RaftTickClock ticks) {
        this.ticks = ticks;
        this.stallTicks = (long) STALL_TIMEOUTS * settings.electionTicks;
    }

    void sent(long peer, long index) {
        receivers.put(peer, new Receiver(index));
    }

    @Nullable
    Receiver get(long peer) {
        return receivers.get(peer);
    }

    /**
     * Updates the progress of each follower that was sent a snapshot. A follower is no longer tracked once it has left
     * the cluster, its snapshot transfer has failed, or it has caught up.
     *
     * @param caughtUp a follower has caught up if it has installed the snapshot and needs no entry before this index
     */
    void update(Status status, long caughtUp) {
        receivers.entrySet().removeIf(each -> {
            for (Status.PeerProgress peer : status.progress()) {
                if (peer.id() == each.getKey()) {
                    return !updateReceiver(
                            each.getValue(), peer, status.hardState().commit(), caughtUp);
                }
            }
            return true;
        });
    }

    /** Updates one follower's progress, and returns whether the follower must still be tracked. */
    private boolean updateReceiver(Receiver receiver, Status.PeerProgress peer, long commit, long caughtUp) {
        boolean installed = peer.match() >= receiver.snapshot;
        // Find the first log entry that the follower needs. Until the follower has installed the snapshot, that is
        // peer.next(). It is normally the entry after the snapshot. If the snapshot transfer has failed, it is the
        // entry after the end of the follower's log.
        receiver.needed = installed ? peer.match() + 1 : peer.next();
        // A follower never counts as stalled while its snapshot is being sent, however long that takes. The transport
        // cancels a snapshot transfer that makes no progress.
        long lag = peer.pendingSnapshot() > 0 ? Long.MAX_VALUE : commit - receiver.needed;
        if (lag < receiver.minLag || peer.pendingSnapshot() > 0) {
            receiver.minLag = lag;
            receiver.gainedAtTick = ticks.now();
        }
        receiver.stalled = ticks.now() - receiver.gainedAtTick > stallTicks;
        return installed ? receiver.needed < caughtUp : receiver.needed > receiver.snapshot;
    }
}
