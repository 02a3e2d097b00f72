package dev.coracle.transport.grpc.internal.snapshots;

import dev.coracle.raft.Message;
import dev.coracle.transport.grpc.internal.local.Inbox;
import dev.coracle.transport.grpc.internal.support.Logs;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The outgoing transfers: at most one per peer. A limited number run at once, and the others are queued. */
public final class OutgoingSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(Logs.LOGGER_NAME);

    private final int maxRunning;
    private final Inbox inbox;
    private final Map<Long, OutgoingSnapshot> byPeer = new LinkedHashMap<>();
    private final Deque<OutgoingSnapshot> waiting = new ArrayDeque<>();
    private int running;

    public OutgoingSnapshots(int maxRunning, Inbox inbox) {
        this.maxRunning = maxRunning;
        this.inbox = inbox;
    }

    /** Starts or queues a transfer, or reports its failure if another one to the same peer is in progress. */
    public void send(OutgoingSnapshot snapshot) {
        Message.InstallSnapshot message = snapshot.message;
        snapshot.onEnd(failed -> {
            ended(snapshot);
            inbox.snapshotStatus(message.to(), failed);
        });
        OutgoingSnapshot other;
        boolean starts = false;
        synchronized (this) {
            other = byPeer.putIfAbsent(message.to(), snapshot);
            if (other == null && running < maxRunning) {
                running++;
                starts = true;
            } else if (other == null) {
                waiting.addLast(snapshot);
            }
        }
        if (starts) {
            snapshot.start();
        } else if (other != null) {
            LOG.warn("snapshot {} to {}: another transfer is in progress", snapshot.index(), snapshot.peer());
            if (other.message.term() < message.term()) {
                // The receiver may refuse a snapshot from an earlier term. Cancelling it lets the next attempt start.
                other.cancel("this node is now the leader of a later term");
            }
            inbox.snapshotStatus(message.to(), true);
        }
    }

    private void ended(OutgoingSnapshot snapshot) {
        OutgoingSnapshot next = null;
        synchronized (this) {
            byPeer.remove(snapshot.message.to(), snapshot);
            if (waiting.remove(snapshot)) {
                return;
            }
            next = waiting.poll();
            if (next == null) {
                running--;
            }
        }
        if (next != null) {
            next.start();
        }
    }

    /** Cancels the transfer to a peer, if there is one. */
    public void cancel(long peer, String reason) {
        OutgoingSnapshot snapshot;
        synchronized (this) {
            snapshot = byPeer.get(peer);
        }
        if (snapshot != null) {
            snapshot.cancel(reason);
        }
    }

    /** Cancels all transfers. */
    public void cancelAll(String reason) {
        List<OutgoingSnapshot> all;
        synchronized (this) {
            all = List.copyOf(byPeer.values());
        }
        all.forEach(snapshot -> snapshot.cancel(reason));
    }
}
