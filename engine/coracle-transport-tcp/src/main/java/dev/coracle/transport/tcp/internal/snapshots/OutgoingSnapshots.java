package dev.coracle.transport.tcp.internal.snapshots;

import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.local.InboundMessageDispatcher;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.support.TransportLogging;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules outgoing snapshot transfers, at most one per Raft group and peer. A limited number run concurrently, and
 * the others are queued. Queued transfers to the nodes with the fewest running transfers start first, oldest first, so
 * that one slow host cannot block the transfers to all others.
 */
public final class OutgoingSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(TransportLogging.LOGGER_NAME);

    private record Key(LocalGroupRegistration group, long peer) {
        Key(OutgoingSnapshot snapshot) {
            this(snapshot.group, snapshot.message.to());
        }
    }

    private final int maxRunning;

    // Invariant: each transfer in this map is either waiting or running.
    private final Map<Key, OutgoingSnapshot> byPeer = new LinkedHashMap<>();
    private final Deque<OutgoingSnapshot> waiting = new ArrayDeque<>();
    private final List<OutgoingSnapshot> running = new ArrayList<>();

    public OutgoingSnapshots(int maxRunning) {
        this.maxRunning = maxRunning;
    }

    /** Starts or queues a transfer, or reports its failure if another one to the same peer is in progress. */
    public void send(OutgoingSnapshot snapshot) {
        Message.InstallSnapshot message = snapshot.message;
        InboundMessageDispatcher inbox = snapshot.group.inbox;
        snapshot.onEnd(failed -> {
            ended(snapshot);
            inbox.snapshotStatus(message.to(), failed);
        });
        OutgoingSnapshot other;
        boolean starts = false;
        synchronized (this) {
            other = byPeer.putIfAbsent(new Key(snapshot), snapshot);
            if (other == null && running.size() < maxRunning) {
                running.add(snapshot);
                starts = true;
            } else if (other == null) {
                snapshot.wasQueued = true;
                waiting.addLast(snapshot);
            }
        }
        if (starts) {
            snapshot.start();
        } else if (other != null) {
            LOG.warn("snapshot {} to {}: another transfer is in progress", snapshot.index(), snapshot.peer());
            if (other.message.term() < message.term()) {
                // The other transfer was started in an earlier term, so the receiver may refuse it. Cancel it, because
                // it would otherwise block the leader's next attempt to send a snapshot.
                other.cancel("this node is now the leader of a later term");
            }
            inbox.snapshotStatus(message.to(), true);
        }
    }

    private void ended(OutgoingSnapshot snapshot) {
        OutgoingSnapshot next;
        synchronized (this) {
            byPeer.remove(new Key(snapshot), snapshot);
            if (waiting.remove(snapshot)) {
                return;
            }
            running.remove(snapshot);
            next = nextWaiting();
            if (next != null) {
                waiting.remove(next);
                running.add(next);
            }
        }
        if (next != null) {
            next.start();
        }
    }

    private @Nullable OutgoingSnapshot nextWaiting() {
        OutgoingSnapshot next = null;
        long fewest = Long.MAX_VALUE;
        for (OutgoingSnapshot candidate : waiting) {
            long rivals = running.stream()
                    .filter(other -> other.node() == candidate.node())
                    .count();
            if (rivals < fewest) {
                fewest = rivals;
                next = candidate;
            }
        }
        return next;
    }

    /** Cancels the transfers to a node. */
    public void cancel(long node, String reason) {
        cancelIf(snapshot -> snapshot.node() == node, reason);
    }

    /** Cancels the transfers of a group. */
    public void cancel(LocalGroupRegistration group, String reason) {
        cancelIf(snapshot -> snapshot.group.equals(group), reason);
    }

    public void cancelAll(String reason) {
        cancelIf(snapshot -> true, reason);
    }

    private void cancelIf(Predicate<OutgoingSnapshot> concerned, String reason) {
        List<OutgoingSnapshot> chosen;
        synchronized (this) {
            chosen = byPeer.values().stream().filter(concerned).toList();
        }
        chosen.forEach(snapshot -> snapshot.cancel(reason));
    }
}
