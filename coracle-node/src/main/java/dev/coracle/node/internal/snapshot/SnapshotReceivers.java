package dev.coracle.node.internal.snapshot;

import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.Ticks;
import dev.coracle.raft.Status;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The followers that are sent a snapshot, until they have caught up with the log behind it: were that compacted meanwhile,
 * they would need another snapshot, and again another while they get that.
 */
final class SnapshotReceivers {
    /** After how many election timeouts without gaining on the leader a receiver counts as stalled. */
    private static final int STALL_TIMEOUTS = 30;

    /** One follower, as of the last {@link #update}. */
    static final class Receiver {
        private final long snapshot;
        private long minLag = Long.MAX_VALUE;
        private long gainedAtTick;

        /** The first index that it needs from the log. */
        long needed;

        /** Whether it has stopped, or is slower than the log grows. */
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
     * Notes how far each one is. Forgets those that are no followers any more, did not get their snapshot, or have got it and
     * need nothing before {@code caughtUp}.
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

    /** Returns whether the follower is still a receiver. */
    private boolean updateReceiver(Receiver receiver, Status.PeerProgress peer, long commit, long caughtUp) {
        boolean installed = peer.match() >= receiver.snapshot;
        // It is probed behind the snapshot, unless that has failed: then it is probed behind what it has.
        receiver.needed = installed ? peer.match() + 1 : peer.next();
        // A transfer may take any time. The transport ends one that makes no progress.
        long lag = peer.pendingSnapshot() > 0 ? Long.MAX_VALUE : commit - receiver.needed;
        if (lag < receiver.minLag || peer.pendingSnapshot() > 0) {
            receiver.minLag = lag;
            receiver.gainedAtTick = ticks.now();
        }
        receiver.stalled = ticks.now() - receiver.gainedAtTick > stallTicks;
        return installed ? receiver.needed < caughtUp : receiver.needed > receiver.snapshot;
    }
}
