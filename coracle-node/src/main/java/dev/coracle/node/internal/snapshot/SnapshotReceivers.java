package dev.coracle.node.internal.snapshot;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.Ticks;
import dev.coracle.raft.Status;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the followers that were sent a snapshot, until they have caught up with the entries after it. If those entries
 * were compacted meanwhile, a follower would need another snapshot, possibly again and again. Used only by the node's
 * event loop.
 */
final class SnapshotReceivers {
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

    private final Ticks ticks;
    private final long stallTicks;
    private final Map<Long, Receiver> receivers = new LinkedHashMap<>();

    SnapshotReceivers(NodeSettings settings, Ticks ticks) {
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
     * Updates the progress of each tracked follower. A follower is no longer tracked if it has left the cluster, if its
     * transfer failed, or if it has installed the snapshot and needs no entry before {@code caughtUp}.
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
        // Until the snapshot is installed, the follower needs the log from its next index. That is just after the
        // snapshot, or after the follower's own last entry if the transfer failed.
        receiver.needed = installed ? peer.match() + 1 : peer.next();
        // A running transfer never counts as stalled, however long it takes. The transport cancels one that makes no
        // progress.
        long lag = peer.pendingSnapshot() > 0 ? Long.MAX_VALUE : commit - receiver.needed;
        if (lag < receiver.minLag || peer.pendingSnapshot() > 0) {
            receiver.minLag = lag;
            receiver.gainedAtTick = ticks.now();
        }
        receiver.stalled = ticks.now() - receiver.gainedAtTick > stallTicks;
        return installed ? receiver.needed < caughtUp : receiver.needed > receiver.snapshot;
    }
}
