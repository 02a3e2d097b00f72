package dev.coracle.node.internal.snapshot;

import dev.coracle.node.Failure;
import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StateMachine;
import dev.coracle.node.internal.apply.ApplyTaskQueue;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.RequestFailureFactory;
import dev.coracle.node.internal.health.CommitStallDetector;
import dev.coracle.node.internal.health.NodeHealthMonitor;
import dev.coracle.node.internal.request.InFlightRequestTracker;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.storage.OutstandingWrites;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.node.internal.work.CapturedSnapshotState;
import dev.coracle.node.internal.work.SnapshotWriterTask;
import dev.coracle.node.internal.work.StateMachineTask;
import dev.coracle.node.internal.work.WorkerQueues;
import dev.coracle.raft.Check;
import dev.coracle.raft.Message;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.SnapshotMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates the three steps of taking a snapshot, each done by a different worker: capturing the state machine's
 * state, writing it to the snapshot store, and appending the snapshot's metadata to the log. Used only by the node's
 * event loop, so it calls only the thread-safe methods of the state machine and the stores.
 */
public final class SnapshotCoordinator {
    private final long group;
    private final RawNode core;
    private final StoredLog log;
    private final LogStore store;
    private final SnapshotStore snapshotStore;
    private final StateMachine stateMachine;
    private final WorkerQueues channels;
    private final OutstandingWrites writes;
    private final ApplyTaskQueue applier;
    private final InFlightRequestTracker openRequests;
    private final NodeHealthMonitor health;
    private final CommitStallDetector commitStalls;
    private final SnapshotSchedule schedule;
    private final SnapshotCleanup cleanup;
    private final LogCompactor compaction;
    private final FirstSnapshotBarrier firstSnapshot;

    /** The number of tasks submitted to the snapshot writer whose results have not been collected. */
    private int outstanding;

    /** The last applied index when the snapshot store last asked for room, for example to receive a snapshot. */
    private long roomDemandIndex;

    public SnapshotCoordinator(
            NodeSettings settings,
            RawNode core,
            StoredLog log,
            LogStore store,
            SnapshotStore snapshotStore,
            StateMachine stateMachine,
            WorkerQueues channels,
            OutstandingWrites writes,
            ApplyTaskQueue applier,
            InFlightRequestTracker openRequests,
            NodeHealthMonitor health,
            CommitStallDetector commitStalls,
            SnapshotSchedule schedule,
            SnapshotCleanup cleanup,
            LogCompactor compaction,
            FirstSnapshotBarrier firstSnapshot) {
        this.group = settings.group;
        this.core = core;
        this.log = log;
        this.store = store;
        this.snapshotStore = snapshotStore;
        this.stateMachine = stateMachine;
        this.channels = channels;
        this.writes = writes;
        this.applier = applier;
        this.openRequests = openRequests;
        this.health = health;
        this.commitStalls = commitStalls;
        this.schedule = schedule;
        this.cleanup = cleanup;
        this.compaction = compaction;
        this.firstSnapshot = firstSnapshot;
    }

    /** Handles one result of the snapshot writer, if there is one, and returns the number of results handled. */
    public int takeResult(long applied) {
        // Take no result while the queue of disk writes is full, because a finished snapshot's metadata must be added
        // to that queue.
        if (outstanding == 0 || !writes.hasRoom()) {
            return 0;
        }
        SnapshotWriterTask.Result result = channels.snapshotResults().peek();
        // Delay the record, and not the writing, because an open view may block the entries that confirm it.
        boolean waits = result instanceof SnapshotWriterTask.Written written
                && written.failure() == null
                && expectsConfirmation(written.snapshot(), applied)
                && stateMachine.awaitsConfirmation(written.snapshot());
        firstSnapshot.setAwaitsEntries(waits);
        if (result == null || waits) {
            return 0;
        }
        channels.snapshotResults().remove();
        outstanding--;
        if (result instanceof SnapshotWriterTask.Outcome outcome) {
            onSnapshotOutcome(outcome);
        } else if (result instanceof SnapshotWriterTask.Cleaned cleaned) {
            cleanup.finish(cleaned);
        }
        return 1;
    }

    private boolean expectsConfirmation(SnapshotMetadata written, long applied) {
        // A full disk takes no further entry until a snapshot has made room.
        boolean isStuck = (!store.hasSpace() || written.index() <= roomDemandIndex) && applied >= core.committed();
        boolean isForced = schedule.hasRequests() && core.leader() == RawNode.NONE && applied >= log.lastIndex();
        return written.index() >= schedule.newest().index()
                && log.term(applied) <= written.term()
                && !isStuck
                && !isForced;
    }

    private void onSnapshotOutcome(SnapshotWriterTask.Outcome result) {
        SnapshotMetadata snapshot = result.snapshot();
        if (snapshot.index() < schedule.newest().index()) {
            // This result is out of date, because the leader has sent a newer snapshot in the meantime. Snapshot
            // requests keep waiting until the leader's snapshot is recorded in the log.
            schedule.cancel();
            cleanup.onStored(snapshot.id());
        } else if (result instanceof SnapshotWriterTask.Written written) {
            onSnapshotWritten(written);
        } else if (result instanceof SnapshotWriterTask.Verified verified && verified.readable()) {
            endSnapshot(null, snapshot);
        } else {
            schedule.verificationFailed();
            if (!store.hasSpace()) {
                commitStalls.probe();
            }
        }
    }

    private void onSnapshotWritten(SnapshotWriterTask.Written written) {
        SnapshotMetadata snapshot = written.snapshot();
        String contradiction = stateMachine.contradiction();
        if (written.failure() != null) {
            firstSnapshot.onSnapshotFailed();
            endSnapshot("it could not be written: " + written.failure(), snapshot);
        } else if (contradiction != null) {
            cleanup.onStored(snapshot.id());
            firstSnapshot.onSnapshotFailed();
            endSnapshot(contradiction, snapshot);
        } else if (snapshot.index() == schedule.newest().index()) {
            // This snapshot replaces one with the same index, so the log already has its metadata.
            endSnapshot(null, snapshot);
        } else {
            schedule.advanceTo(snapshot, written.bytes());
            cleanup.onRecorded(snapshot.id());
            writes.add(snapshot);
        }
    }

    /** Completes a snapshot of this node once its metadata is durable in the log. */
    public void onRecorded(SnapshotMetadata snapshot) {
        // Do not compact the log for this snapshot if a newer snapshot from the leader has been recorded in the
        // meantime.
        if (log.advanceSnapshot(snapshot)) {
            // Estimate the size of the state. Take the larger value rather than the sum, because both values may
            // include the state machine's own snapshot files.
            compaction.snapshotAdvanced(Math.max(schedule.writtenBytes(), stateMachine.snapshotFileBytes()));
        }
        cleanup.onInUse(snapshot.id());
        endSnapshot(null, snapshot);
    }

    /** Passes a captured, unchanging view of the state machine to the worker that writes it as a snapshot. */
    public void onPinned(StateMachineTask.Pin pin) {
        CapturedSnapshotState pinned = pin.pinned;
        if (pinned == null) {
            throw Check.fail("the applier pinned nothing");
        }
        handToSnapshotWriter(new SnapshotWriterTask.Write(pinned));
    }

    /** Called when the Raft core has accepted a leader's snapshot, whose metadata is about to be written to the log. */
    public void onReceived(SnapshotMetadata snapshot) {
        schedule.receive(snapshot);
        cleanup.onRecorded(snapshot.id());
    }

    /**
     * Records that the state machine has restored the given snapshot, whose size is {@code bytes}. Older snapshots may
     * now be deleted.
     */
    public void onRestored(SnapshotMetadata snapshot, long bytes) {
        schedule.onRestored(snapshot, bytes);
        cleanup.onInUse(snapshot.id());
    }

    /**
     * Checks whether a snapshot may be sent to a follower. It may not if the snapshot's configuration does not include
     * the follower, because the follower would ignore it. In that case this method reports the transfer as failed, and
     * schedules a new snapshot.
     */
    public boolean approveTransfer(Message.InstallSnapshot install) {
        if (!install.snapshot().metadata().confState().contains(install.to())) {
            core.reportSnapshot(install.to(), true);
            schedule.demand();
            return false;
        }
        compaction.snapshotSent(install.to(), install.snapshot().index());
        return true;
    }

    /**
     * Schedules a new snapshot if the snapshot store is short of disk space, and replacing the current snapshot would
     * free some.
     */
    public void replaceIfStoreNeedsRoom() {
        // Without an applied entry, there is no state to take a snapshot of. That is the case on a new member that has
        // stored the leader's snapshot but not installed it yet.
        if (snapshotStore.takeDemandForRoom(group) && applier.lastIndex() > 0) {
            schedule.forceReplacement();
            roomDemandIndex = applier.lastIndex();
        }
    }

    /**
     * Starts whichever of these is due: deleting old snapshots, taking a new snapshot, or checking that the newest one
     * is readable.
     */
    public void startDueWork(long nowNanos) {
        beginCleaning();
        beginSnapshot(nowNanos);
    }

    private void beginCleaning() {
        // Delete no snapshots while the Raft core has an unhandled Ready, or while a snapshot is in progress. In either
        // case a stored snapshot may look unused only because the log has not recorded it yet.
        if (cleanup.isDue() && !core.hasReady() && !schedule.isUnderWay()) {
            handToSnapshotWriter(cleanup.begin());
        }
    }

    private void beginSnapshot(long nowNanos) {
        long index = applier.lastIndex();
        SnapshotMetadata newest = schedule.newest();
        boolean requested = schedule.isRequested(index);
        boolean first = newest.index() == 0 && !schedule.isUnderWay() && firstSnapshot.isDue();
        boolean uncovered = stateMachine.indexToCover() > newest.index() && schedule.isAttemptDue(nowNanos);
        boolean due = schedule.isDue(nowNanos) || requested || first || uncovered;
        if (index < newest.index()) {
            // A snapshot from the leader is being recorded in the log, so no local snapshot is needed.
            return;
        }
        if (due && (index > newest.index() || schedule.isObsolete())) {
            if (stateMachine.reserveSnapshot()) {
                schedule.begin();
                applier.add(new StateMachineTask.Pin());
            }
        } else if (newest.index() > 0 && (requested || schedule.isVerificationDue(nowNanos))) {
            schedule.beginVerification();
            String fault = health.snapshotFault();
            if (fault == null) {
                handToSnapshotWriter(new SnapshotWriterTask.Verify(newest));
            } else {
                // A fault of the state machine prevents sending any snapshot. Skip the check of the newest snapshot,
                // and fail the waiting snapshot requests.
                endSnapshot(fault, newest);
            }
        } else if (due) {
            endSnapshot(index == 0 ? "there is nothing in the log yet" : null, newest);
        }
    }

    private void endSnapshot(@Nullable String failure, SnapshotMetadata snapshot) {
        for (NodeRequest.TakeSnapshot request : schedule.finish(snapshot.index())) {
            if (failure == null) {
                request.done(snapshot);
            } else {
                request.fail(RequestFailureFactory.of(Failure.Kind.SNAPSHOT_FAILED, failure));
            }
            openRequests.forget(request);
        }
    }

    private void handToSnapshotWriter(SnapshotWriterTask work) {
        Check.that(channels.snapshotWork().offer(work), "the snapshot writer's queue is full");
        outstanding++;
        channels.wakeSnapshotWriter().run();
    }
}
