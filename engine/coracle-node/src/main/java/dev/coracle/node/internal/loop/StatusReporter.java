package dev.coracle.node.internal.loop;

import dev.coracle.node.LogStore;
import dev.coracle.node.NodeStatus;
import dev.coracle.node.Vitals;
import dev.coracle.node.internal.apply.ApplyLagTracker;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.health.NodeHealthMonitor;
import dev.coracle.node.internal.health.NodeReadinessCheck;
import dev.coracle.node.internal.health.PeerMonitor;
import dev.coracle.node.internal.propose.PendingProposals;
import dev.coracle.node.internal.request.RequestQueue;
import dev.coracle.node.internal.snapshot.SnapshotSchedule;
import dev.coracle.node.internal.storage.OutstandingWrites;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.Status;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Collects a {@link NodeStatus} from the node's components. Used only by the node's event loop. */
final class StatusReporter {
    private final RawNode core;
    private final StoredLog log;
    private final LogStore store;
    private final NodeState nodeState;
    private final RequestQueue requests;
    private final OutstandingWrites writes;
    private final PendingProposals proposals;
    private final SnapshotSchedule schedule;
    private final NodeHealthMonitor health;
    private final NodeReadinessCheck readiness;
    private final PeerMonitor peers;
    private final ApplyLagTracker unappliedAge = new ApplyLagTracker();

    StatusReporter(
            RawNode core,
            StoredLog log,
            LogStore store,
            NodeState nodeState,
            RequestQueue requests,
            OutstandingWrites writes,
            PendingProposals proposals,
            SnapshotSchedule schedule,
            NodeHealthMonitor health,
            NodeReadinessCheck readiness,
            PeerMonitor peers) {
        this.core = core;
        this.log = log;
        this.store = store;
        this.nodeState = nodeState;
        this.requests = requests;
        this.writes = writes;
        this.proposals = proposals;
        this.schedule = schedule;
        this.health = health;
        this.readiness = readiness;
        this.peers = peers;
    }

    /** Samples the commit and applied indexes, from which the age of the oldest unapplied entry is estimated. */
    void sample(long nowNanos) {
        unappliedAge.update(nodeState.leaderCommit(), nodeState.applied(), nowNanos);
    }

    NodeStatus status(long nowNanos) {
        String readFailure = log.readFailure();
        List<String> warnings = Stream.of(
                        health.fault(), readFailure == null ? null : "it currently cannot read its log: " + readFailure)
                .filter(Objects::nonNull)
                .toList();
        long usableBytes = store.usableBytes();
        Status raft = core.status();
        // The core may have committed entries that the node has not taken yet.
        long leaderCommit = Math.max(nodeState.leaderCommit(), raft.hardState().commit());
        return new NodeStatus(
                raft,
                log.firstIndex(),
                log.lastIndex(),
                schedule.newest(),
                schedule.isUnderWay(),
                requests.openBytes(),
                writes.count(),
                store.syncs(),
                leaderCommit,
                proposals.size(),
                writes.hasRoom() ? readiness.unreadyReason(schedule.newest().index()) : "its disk is too slow",
                warnings,
                new Vitals(
                        peers.silentPeers(),
                        health.applierIsBlocked() ? Math.min(0, peers.toleratedFailures()) : peers.toleratedFailures(),
                        unappliedAge.update(nodeState.leaderCommit(), nodeState.applied(), nowNanos),
                        usableBytes == Long.MAX_VALUE ? -1 : usableBytes));
    }
}
