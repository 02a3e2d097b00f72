package dev.coracle.node.internal.propose;

import dev.coracle.node.Failure;
import dev.coracle.node.StorageObserver;
import dev.coracle.node.internal.apply.ApplyTaskQueue;
import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.base.RequestFailureFactory;
import dev.coracle.node.internal.read.LeaderLease;
import dev.coracle.node.internal.request.InFlightRequestTracker;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.snapshot.SnapshotSchedule;
import dev.coracle.node.internal.storage.CommittedEntryQueue;
import dev.coracle.node.internal.work.StateMachineTask;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.InvalidConfChangeException;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Matches committed entries with the requests that proposed them, applies configuration changes to the Raft core, and
 * queues the entries for the state machine. Used only by the node's event loop.
 */
public final class CommitHandler {
    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);

    private final long id;
    private final StorageObserver observer;
    private final RawNode core;
    private final ConfChangeCodec codec;
    private final NodeState nodeState;
    private final CommittedEntryQueue committed;
    private final ApplyTaskQueue applier;
    private final InFlightRequestTracker openRequests;
    private final PendingProposals proposals;
    private final BatchingDelay batchingDelay;
    private final LeaderLease lease;
    private final SnapshotSchedule schedule;

    public CommitHandler(
            NodeSettings settings,
            RawNode core,
            ConfChangeCodec codec,
            NodeState nodeState,
            CommittedEntryQueue committed,
            ApplyTaskQueue applier,
            InFlightRequestTracker openRequests,
            PendingProposals proposals,
            BatchingDelay batchingDelay,
            LeaderLease lease,
            SnapshotSchedule schedule) {
        this.id = settings.id;
        this.observer = settings.storageObserver;
        this.core = core;
        this.codec = codec;
        this.nodeState = nodeState;
        this.committed = committed;
        this.applier = applier;
        this.openRequests = openRequests;
        this.proposals = proposals;
        this.batchingDelay = batchingDelay;
        this.lease = lease;
        this.schedule = schedule;
    }

    /**
     * Queues newly committed entries for the applier. A configuration change, and the entries after it, first wait
     * until the commit index on disk covers the change.
     */
    public void onCommitted(Message.StorageApply apply, long nowNanos) {
        committed.add(apply);
        releaseCommitted(nowNanos);
    }

    /**
     * Handles a snapshot that was received from the leader. Tells the applier to restore the state machine from the
     * snapshot, and fails the pending proposals whose log indexes the snapshot covers.
     */
    public void onSnapshotInstalled(SnapshotMetadata snapshot) {
        nodeState.setConfiguration(snapshot.confState());
        proposals.skipTo(snapshot.index(), openRequests::failSkipped);
        committed.requireNone();
        applier.restore(snapshot);
    }

    /**
     * Passes the waiting committed entries on to the state machine's queue. A configuration change, and all entries
     * after it, keep waiting until the commit index stored on disk has reached that change. Entries may also wait for
     * the node's first snapshot.
     */
    public void releaseCommitted(long nowNanos) {
        Message.StorageApply next = committed.poll();
        while (next != null) {
            queueCommitted(next, nowNanos);
            next = committed.poll();
        }
    }

    /**
     * Queues committed entries for the state machine, each with the request that waits for it. Configuration changes
     * take effect here, in log order; the state machine is only told about them later.
     */
    private void queueCommitted(Message.StorageApply apply, long nowNanos) {
        List<Entry> entries = apply.entries();
        int answered = 0;
        NodeRequest.@Nullable Replicated<?> @Nullable [] waitingFor = null;
        NodeRequest.@Nullable Replicated<?> oldest = null;
        List<StateMachineTask.Change> changes = List.of();
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            applier.advanceTo(entry.index());
            schedule.count(entry.encodedSize());
            NodeRequest.Replicated<?> request = proposals.take(entry.term(), entry.index());
            oldest = oldest == null ? request : oldest;
            if (entry.type() != EntryType.NORMAL) {
                if (changes.isEmpty()) {
                    changes = new ArrayList<>();
                }
                changes.add(applyConfigurationChange(entry, request));
            }
            if (request != null && request.isOpen()) {
                if (waitingFor == null) {
                    waitingFor = new NodeRequest.Replicated<?>[entries.size()];
                }
                waitingFor[i] = request;
                answered++;
            }
        }
        if (oldest != null) {
            observer.onCommitted(nowNanos - oldest.arrivedNanos());
            batchingDelay.answered(answered, nowNanos);
        }
        applier.add(new StateMachineTask.Entries(apply, waitingFor, changes));
    }

    /**
     * Applies a committed configuration change to the Raft core, or refuses the change if it is invalid. All nodes see
     * the same changes in the same order, so they all reach the same result.
     *
     * <p>The exception is a node that joins a raft-rs cluster. It starts with a recent configuration, and then replays
     * older changes from the log. So it may refuse an old change that the other nodes accepted. It still ends up with
     * the same configuration, because a member's role depends only on the last change that names the member.
     */
    private StateMachineTask.Change applyConfigurationChange(Entry entry, NodeRequest.@Nullable Replicated<?> request) {
        String reason;
        try {
            ConfChangeV2 change = codec.decode(entry);
            ConfState configuration = core.applyConfChange(change);
            nodeState.setConfiguration(configuration);
            lease.suspend();
            if (request instanceof NodeRequest.Configuration waitingRequest) {
                waitingRequest.setResult(configuration);
            }
            return new StateMachineTask.Change(change, configuration);
        } catch (ConfChangeCodec.MalformedException | InvalidConfChangeException e) {
            reason = String.valueOf(e.getMessage());
        }
        LOGGER.warn("node {} refuses the configuration change at {}: {}", id, entry.index(), reason);
        if (request != null) {
            openRequests.fail(request, RequestFailureFactory.of(Failure.Kind.REFUSED_CONFIG, reason));
        }
        return new StateMachineTask.Change(null, ConfState.EMPTY);
    }
}
