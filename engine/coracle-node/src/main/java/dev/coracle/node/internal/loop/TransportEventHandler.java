package dev.coracle.node.internal.loop;

import dev.coracle.node.HeartbeatNotes;
import dev.coracle.node.StorageObserver;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.health.CommitStallDetector;
import dev.coracle.node.internal.leadership.FastFailover;
import dev.coracle.node.internal.message.IncomingMessageQueue;
import dev.coracle.node.internal.snapshot.SnapshotSchedule;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import java.util.Map;

/**
 * Handles what the transport delivers besides messages: application data attached to heartbeats, the results of
 * snapshot transfers, and reports of unreachable peers. Used only by the node's event loop.
 */
final class TransportEventHandler {
    /**
     * The maximum number of transport reports, such as "peer unreachable", handled in one iteration of the event loop.
     */
    private static final int TURN_LIMIT = 1024;

    private final StorageObserver observer;
    private final HeartbeatNotes notes;
    private final RawNode core;
    private final IncomingMessageQueue inbox;
    private final NodeState nodeState;
    private final SnapshotSchedule schedule;
    private final CommitStallDetector commitStalls;
    private final FastFailover failover;

    private boolean reachedLimit;

    TransportEventHandler(
            NodeSettings settings,
            RawNode core,
            IncomingMessageQueue inbox,
            NodeState nodeState,
            SnapshotSchedule schedule,
            CommitStallDetector commitStalls,
            FastFailover failover) {
        this.observer = settings.storageObserver;
        this.notes = settings.heartbeatNotes;
        this.core = core;
        this.inbox = inbox;
        this.nodeState = nodeState;
        this.schedule = schedule;
        this.commitStalls = commitStalls;
        this.failover = failover;
    }

    /**
     * Handles the queued reports from the transport, such as an unreachable peer, and the application data that has
     * arrived with heartbeats. Returns the number of items handled.
     */
    int take(long nowNanos) {
        if (!inbox.takeHasEvents() && !reachedLimit) {
            return 0;
        }
        int count = 0;
        Map.Entry<Long, byte[]> note = inbox.pollNote();
        while (note != null) {
            count++;
            notes.received(note.getKey(), note.getValue());
            nodeState.onLeaderCommit(notes.knownCommit());
            note = inbox.pollNote();
        }
        while (count < TURN_LIMIT) {
            Message report = inbox.pollReport();
            if (report == null) {
                break;
            }
            count++;
            if (report instanceof Message.SnapshotStatus status) {
                core.reportSnapshot(status.from(), status.reject());
                observer.onSnapshotSent(status.from(), status.reject());
                if (status.reject()) {
                    schedule.onTransferFailed(nowNanos);
                    commitStalls.snapshotFailed(status.from());
                }
            } else {
                core.reportUnreachable(report.from());
                observer.onSendFailed(report.from());
            }
        }
        for (Long peer = inbox.pollRefusal(); peer != null; peer = inbox.pollRefusal()) {
            count++;
            failover.connectionRefused(peer, nowNanos);
        }
        reachedLimit = count >= TURN_LIMIT;
        return count;
    }
}
