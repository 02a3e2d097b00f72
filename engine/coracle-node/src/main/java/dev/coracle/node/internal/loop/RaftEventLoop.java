package dev.coracle.node.internal.loop;

import dev.coracle.node.KeptState;
import dev.coracle.node.LogStore;
import dev.coracle.node.NodeView;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StateMachine;
import dev.coracle.node.StorageObserver;
import dev.coracle.node.Transport;
import dev.coracle.node.internal.apply.ApplyTaskQueue;
import dev.coracle.node.internal.apply.ReadsAwaitingLogIndex;
import dev.coracle.node.internal.apply.StateMachineCallMonitor;
import dev.coracle.node.internal.base.AbstractNodeWorker;
import dev.coracle.node.internal.base.NodeLifecycle;
import dev.coracle.node.internal.base.NodeMemoryQuotas;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.base.NodeState;
import dev.coracle.node.internal.base.RaftTickClock;
import dev.coracle.node.internal.health.CommitStallDetector;
import dev.coracle.node.internal.health.NodeHealthMonitor;
import dev.coracle.node.internal.health.NodeReadinessCheck;
import dev.coracle.node.internal.health.PeerMonitor;
import dev.coracle.node.internal.leadership.ElectionPolicy;
import dev.coracle.node.internal.leadership.FastFailover;
import dev.coracle.node.internal.leadership.LeaderHandover;
import dev.coracle.node.internal.message.IncomingMessageQueue;
import dev.coracle.node.internal.message.RaftMessageSender;
import dev.coracle.node.internal.propose.BatchingDelay;
import dev.coracle.node.internal.propose.CommitHandler;
import dev.coracle.node.internal.propose.PendingProposals;
import dev.coracle.node.internal.propose.ProposalAppender;
import dev.coracle.node.internal.propose.UncommittedBytesTracker;
import dev.coracle.node.internal.read.LeaderLease;
import dev.coracle.node.internal.read.LeaderLeaseVoteGuard;
import dev.coracle.node.internal.read.LinearizableReads;
import dev.coracle.node.internal.read.ReadQuorumSelector;
import dev.coracle.node.internal.request.InFlightRequestTracker;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.request.RequestQueue;
import dev.coracle.node.internal.snapshot.FirstSnapshotBarrier;
import dev.coracle.node.internal.snapshot.LogCompactor;
import dev.coracle.node.internal.snapshot.LogSizeLimits;
import dev.coracle.node.internal.snapshot.SnapshotCleanup;
import dev.coracle.node.internal.snapshot.SnapshotCoordinator;
import dev.coracle.node.internal.snapshot.SnapshotSchedule;
import dev.coracle.node.internal.storage.CommittedEntryQueue;
import dev.coracle.node.internal.storage.OutstandingWrites;
import dev.coracle.node.internal.storage.StoredLog;
import dev.coracle.node.internal.storage.UnwrittenBytesTracker;
import dev.coracle.node.internal.work.LogReadTask;
import dev.coracle.node.internal.work.LogWriteTask;
import dev.coracle.node.internal.work.StateMachineTask;
import dev.coracle.node.internal.work.WorkerQueues;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.Entry;
import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RandomSource;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.ReadState;
import dev.coracle.raft.Ready;
import dev.coracle.raft.SnapshotMetadata;
import java.lang.invoke.VarHandle;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The node's event loop, which drives the Raft core. It passes ticks, messages and requests to the core, and dispatches
 * the resulting disk writes, outgoing messages and committed entries. It never blocks, and does not apply commands.
 *
 * <p>The work and its state are in helper objects. This class calls them in a fixed order in each iteration
 * ({@link #turn}): results of background workers, ticks, received messages, requests, and finally the core's output.
 *
 * <p>Invariant: the {@link StoredLog} reflects exactly the completed disk writes. It is updated in write order, before
 * the core is told of each write.
 */
public final class RaftEventLoop extends AbstractNodeWorker {
    /**
     * The interval at which a stopped event loop retries its cleanup, which may have failed because the heap was full.
     */
    private static final long STOPPED_REST_NANOS = 1_000_000_000;

    /**
     * A lower bound on how many items one iteration of the event loop may take from each input queue. An iteration that
     * handles fewer items in total has therefore emptied all queues.
     */
    private static final int SMALL_TURN = 256;

    private final long id;
    private final RaftObserver raftObserver;
    private final StorageObserver observer;
    private final RawNode core;
    private final StoredLog log;
    private final LogStore store;
    private final WorkerQueues channels;
    private final IncomingMessageQueue inbox;
    private final NodeMemoryQuotas quotas;
    private final long tickNanos;

    /**
     * Whether the loop may delay releasing the memory of a few small, finished requests. That requires
     * {@code maxPendingBytes} to exceed the largest allowed proposal by at least 1 MiB, so that the delay cannot cause
     * such a proposal to be refused.
     */
    private final boolean hasSpareBytes;

    private final NodeState nodeState;
    private final RaftTickClock ticks;

    private final OutstandingWrites writes;
    private final UnwrittenBytesTracker unwritten;
    private final UncommittedBytesTracker uncommitted;
    private final PendingProposals proposals;
    private final ApplyTaskQueue applier;
    private final InFlightRequestTracker openRequests;

    private final LinearizableReads reads;
    private final ReadsAwaitingLogIndex readsAtIndex;
    private final LeaderLease lease;
    private final LeaderLeaseVoteGuard voteGuard;

    private final NodeHealthMonitor health;
    private final CommitStallDetector commitStalls;
    private final PeerMonitor peers;
    private final NodeReadinessCheck readiness;

    private final ElectionPolicy electionPolicy;
    private final FastFailover failover;
    private final LeaderHandover handover;

    private final RaftMessageSender outbox;
    private final ReadQuorumSelector readQuorum;
    private final SnapshotCoordinator snapshots;
    private final FirstSnapshotBarrier firstSnapshot;
    private final LogSizeLimits logLimits;
    private final LogCompactor compaction;
    private final BatchingDelay batchingDelay;
    private final CommitHandler commits;

    private final TransportEventHandler transportEvents;
    private final IncomingMessageHandler messageIntake;
    private final RequestQueueConsumer requestIntake;
    private final RequestDispatcher dispatcher;
    private final StatusReporter statusReporter;

    private volatile Runnable help = this::wake;
    private volatile boolean declinesLeadership;

    /**
     * Whether the apply thread may skip waking the event loop when it finishes tasks. The loop then collects those
     * tasks in its next iteration, at the latest at the next tick. This saves wake-ups on a shared thread, and does not
     * delay callers, who have already received their responses.
     */
    private volatile boolean collectsLater;

    /** Whether other nodes' event loops run on this loop's thread. Set before the first iteration. */
    private boolean sharesThread;

    private BooleanSupplier threadIsOverloaded = () -> false;

    public RaftEventLoop(
            NodeSettings settings,
            RawNode core,
            StoredLog log,
            LogStore store,
            SnapshotStore snapshotStore,
            StateMachine stateMachine,
            ConfChangeCodec codec,
            Transport transport,
            RandomSource random,
            IncomingMessageQueue inbox,
            RequestQueue requestQueue,
            WorkerQueues channels,
            StateMachineCallMonitor activity,
            SnapshotCleanup cleanup,
            NodeMemoryQuotas quotas,
            NodeLifecycle lifecycle) {
        super("loop", lifecycle);
        this.id = settings.id;
        this.raftObserver = settings.observer;
        this.observer = settings.storageObserver;
        this.core = core;
        this.log = log;
        this.store = store;
        this.channels = channels;
        this.inbox = inbox;
        this.quotas = quotas;
        this.tickNanos = settings.tickNanos;
        hasSpareBytes = settings.maxPendingBytes - settings.maxProposalBytes >= 1 << 20;
        HardState hardState = log.recoveredState();
        SnapshotMetadata recovered = log.snapshotMetadata();

        nodeState = new NodeState(
                hardState, log.initialApplied().index(), core.status().configuration());
        ticks = new RaftTickClock(settings);
        openRequests = new InFlightRequestTracker(settings, nodeState, requestQueue);
        writes = new OutstandingWrites(settings, hardState, log.storedCommit(), channels, ticks);
        firstSnapshot = new FirstSnapshotBarrier(settings, log, activity, ticks);
        var committed = new CommittedEntryQueue(writes, settings.durableCommits, firstSnapshot::admit);
        unwritten = new UnwrittenBytesTracker(quotas, writes);
        uncommitted = new UncommittedBytesTracker(quotas.uncommitted, log, writes);
        applier = new ApplyTaskQueue(channels);
        readsAtIndex = new ReadsAwaitingLogIndex(applier);

        lease = new LeaderLease(settings);
        voteGuard = new LeaderLeaseVoteGuard(settings, core, lease, ticks, hardState.isEmpty());
        reads = new LinearizableReads(settings, core, nodeState, ticks, lease, applier, random);

        health = new NodeHealthMonitor(
                settings, store, writes, applier, activity, stateMachine::snapshotFault, firstSnapshot::isHolding);
        commitStalls = new CommitStallDetector(settings, core, nodeState, log);
        peers = new PeerMonitor(settings, nodeState);
        readiness = new NodeReadinessCheck(settings, nodeState, ticks, log, health);

        electionPolicy = new ElectionPolicy(settings, core, log, health);
        failover = new FastFailover(settings, core, nodeState, voteGuard, health);
        handover = new LeaderHandover(settings, core, nodeState, ticks, writes, openRequests, health);
        outbox = new RaftMessageSender(
                settings, core, transport, writes, lease, voteGuard, peers, failover, electionPolicy);
        readQuorum = new ReadQuorumSelector(id, nodeState);

        logLimits = new LogSizeLimits(settings, store::spareBytes);
        var schedule = new SnapshotSchedule(settings, logLimits, recovered);
        compaction = new LogCompactor(
                settings, logLimits, core, log, store, ticks, stateMachine::firstNeededIndex, channels);
        snapshots = new SnapshotCoordinator(
                settings,
                core,
                log,
                store,
                snapshotStore,
                stateMachine,
                channels,
                writes,
                applier,
                openRequests,
                health,
                commitStalls,
                schedule,
                cleanup,
                compaction,
                firstSnapshot);

        proposals = new PendingProposals(openRequests::failLost);
        var proposer = new ProposalAppender(settings, core, store, openRequests, proposals, unwritten, uncommitted);
        batchingDelay = new BatchingDelay();
        commits = new CommitHandler(
                settings,
                core,
                codec,
                nodeState,
                committed,
                applier,
                openRequests,
                proposals,
                batchingDelay,
                lease,
                schedule);

        statusReporter = new StatusReporter(
                core, log, store, nodeState, requestQueue, writes, proposals, schedule, health, readiness, peers);
        transportEvents = new TransportEventHandler(settings, core, inbox, nodeState, schedule, commitStalls, failover);
        messageIntake = new IncomingMessageHandler(
                settings,
                core,
                inbox,
                outbox,
                nodeState,
                writes,
                committed,
                log.readMemory(),
                cleanup,
                reads,
                voteGuard,
                electionPolicy,
                failover,
                peers,
                readiness,
                readQuorum,
                transport.takesNewerChanges());
        requestIntake = new RequestQueueConsumer(
                settings,
                core,
                nodeState,
                requestQueue,
                openRequests,
                batchingDelay,
                applier,
                readsAtIndex,
                schedule,
                voteGuard,
                handover,
                statusReporter);
        dispatcher = new RequestDispatcher(
                settings, store, nodeState, openRequests, writes, proposals, proposer, batchingDelay, reads, handover);

        KeptState kept = log.kept();
        if (kept != null) {
            schedule.resume(kept);
            applier.resume(kept);
        } else if (recovered.index() > 0) {
            applier.restore(recovered);
        }
    }

    public NodeView view() {
        return nodeState.view();
    }

    /** Returns whether this node was too unhealthy to lead at its last tick. Any thread may call this. */
    public boolean declinesLeadership() {
        return declinesLeadership;
    }

    public NodeReadinessCheck readiness() {
        return readiness;
    }

    public void setSuccessorProbe(Function<List<Long>, CompletableFuture<Long>> probe) {
        handover.setSuccessorProbe(probe);
    }

    /** Any thread may call this. */
    public void onLeaderStopping() {
        electionPolicy.onLeaderStopping(view().term());
    }

    /**
     * Prepares this event loop to share a thread with other nodes' event loops. To reduce its load on that thread, the
     * loop then wakes up less often for ticks, and drops missed ticks instead of catching up. After the node stops, the
     * caller must call {@link #closeViews}.
     *
     * @param isOverloaded tells whether the shared thread is overloaded, in which case the node uses fewer and larger
     *     batches
     */
    public void shareThread(BooleanSupplier isOverloaded) {
        sharesThread = true;
        threadIsOverloaded = isOverloaded;
    }

    /**
     * Returns whether {@link #restNanos} limits the event loop's sleep to the next Raft tick. If not, the caller must
     * run the loop at least twice per tick interval.
     */
    public boolean restsUntilTick() {
        return ticks.havePhase();
    }

    @Override
    public void onHelp(Runnable newHelp) {
        help = newHelp;
    }

    @Override
    public long restNanos(long nowNanos) {
        if (lifecycle.hasStopped()) {
            // Ignore the deadlines for sending batched messages and proposals. A stopped node never sends them, so the
            // deadlines would stay expired and keep this thread spinning.
            return ticks.havePhase() ? STOPPED_REST_NANOS : Long.MAX_VALUE;
        }
        long rest = Math.min(
                outbox.restNanos(nowNanos), Math.min(batchingDelay.restNanos(nowNanos), failover.restNanos(nowNanos)));
        if (!ticks.havePhase()) {
            return rest;
        }
        // Do not wake up for a due tick while the queue of disk writes is full, because the tick could not be
        // processed.
        return openRequests.restNanos(
                nowNanos, Math.min(rest, writes.hasRoom() ? ticks.restNanos(nowNanos) : tickNanos));
    }

    /**
     * Runs the event loop on the calling thread. If another thread is already running the loop, this method instead
     * makes that thread check for new work once more.
     */
    public void help() {
        help.run();
    }

    @Override
    protected int turn(long nowNanos) {
        // While the queue of disk writes is full, the Raft core's output cannot be handled. The loop therefore gives
        // the core no ticks or messages either, as if the process were paused. The missed ticks are delivered once the
        // queue has room again.
        boolean room = writes.hasRoom();
        long tickBefore = ticks.now();
        long leaderBefore = nodeState.leader();
        long termBefore = nodeState.term();
        boolean overloaded = threadIsOverloaded.getAsBoolean();
        int work = takeWritten(nowNanos) + takeApplied(nowNanos);
        int rareWork = snapshots.takeResult(nodeState.applied());
        if (firstSnapshot.isHolding()) {
            commits.releaseCommitted(nowNanos);
            reads.queueReached();
        }
        if (room) {
            work += tick(nowNanos, overloaded)
                    + takeFetched()
                    + transportEvents.take(nowNanos)
                    + messageIntake.take(nowNanos);
        }
        // Advance the fast failover (an early election after a leader's crash) even if the queue of disk writes is
        // full. Otherwise its expired timer would keep this thread spinning. This is safe because it only starts a
        // pre-vote, which writes nothing to disk.
        failover.advance(nowNanos);
        unwritten.releaseWritten();
        log.readMemory().retry(nodeState.applied(), core);
        batchingDelay.setOverloaded(overloaded);
        work += requestIntake.take(nowNanos) + dispatcher.dispatch(room, nowNanos);
        readQuorum.askOnlyQuorum(overloaded && ticks.now() == tickBefore);
        work += handleReadies(nowNanos);
        messageIntake.sendReadReplies(nowNanos);
        uncommitted.release(core.committed());
        snapshots.startDueWork(nowNanos);
        compaction.compact();
        if (applier.changesMembers()) {
            // Send the commit index to the followers before the state machine sees a configuration change. A removed
            // member must learn that its removal is committed before the application closes the connection to it.
            outbox.sendCommitUpdates();
            outbox.flush();
        }
        readsAtIndex.queueReached();
        nodeState.publish();
        readiness.update();
        rareWork += planCollection();
        // Hand committed entries to the state machine's thread before sending messages, so that applying and sending
        // overlap.
        applier.feed();
        // Delay commit index announcements for longer if another append is likely to carry the index soon. That is the
        // case under overload, or if this node shares its thread and has pending requests.
        outbox.expectMore(overloaded
                || (sharesThread && proposals.size() + openRequests.waiting().size() > 0));
        if (outbox.restNanos(nowNanos) == 0) {
            outbox.sendCommitUpdates();
        }
        outbox.flush();
        openRequests.endTurn(nowNanos);
        unwritten.endTurn(inbox.takePolledBytes());
        if (quotas.areLimited() && ticks.now() != tickBefore) {
            returnUnusedMemory();
        }
        peers.update();
        if (sharesThread && nodeState.isLeader()) {
            ticks.restAsLeader();
        } else if (sharesThread) {
            ticks.restAsFollower(voteGuard.promisedAtTick());
        }
        boolean mayHaveLeftWork = !room
                || rareWork > 0
                || work >= SMALL_TURN
                || nodeState.leader() != leaderBefore
                || nodeState.term() != termBefore
                || !openRequests.waiting().isEmpty();
        return sharesThread && !mayHaveLeftWork ? 0 : work + rareWork;
    }

    /**
     * Decides whether the apply thread must wake the event loop when it finishes tasks. Returns 1 if wake-ups were off
     * and are now on again, and 0 otherwise. Returning 1 makes the loop run once more, to collect tasks that finished
     * while wake-ups were off.
     */
    private int planCollection() {
        boolean later = sharesThread
                && hasSpareBytes
                && readiness.hasCaughtUp()
                && applier.lastIndex() == core.committed()
                && applier.holdsLittle();
        if (later == collectsLater) {
            return 0;
        }
        collectsLater = later;
        return later ? 0 : 1;
    }

    /** Called by the thread that runs the state machine when it has finished tasks. */
    public void onApplierDone(long appliedIndex) {
        VarHandle.fullFence();
        if (collectsLater) {
            nodeState.publishApplied(appliedIndex);
        } else {
            help();
        }
    }

    /** Returns this node's unneeded memory reservations to the process-wide memory budgets. */
    private void returnUnusedMemory() {
        quotas.releaseReserved();
        quotas.applying.setHanging(health.isInLongCall());
        quotas.uncommitted.setHanging(!nodeState.isLeader());
        proposals.dropEnded();
        compaction.shrinkCache(nodeState.applied());
    }

    // ---- results of the background workers

    private int takeWritten(long nowNanos) {
        int count = 0;
        LogWriteTask done = writes.takeDone();
        while (done != null) {
            count++;
            if (done instanceof LogWriteTask.Append append) {
                onWritten(append.message(), nowNanos);
            } else if (done instanceof LogWriteTask.Record record) {
                snapshots.onRecorded(record.snapshot());
            } else {
                commits.releaseCommitted(nowNanos);
                reads.queueReached();
            }
            done = writes.takeDone();
        }
        return count;
    }

    private void onWritten(Message.StorageAppend message, long nowNanos) {
        if (!message.snapshot().isEmpty()) {
            SnapshotMetadata snapshot = message.snapshot().metadata();
            log.restore(snapshot);
            commits.onSnapshotInstalled(snapshot);
            reads.queueReached();
        }
        log.append(message.entries());
        for (Message response : message.responses()) {
            outbox.deliver(response, nowNanos);
        }
    }

    private int takeApplied(long nowNanos) {
        int count = 0;
        StateMachineTask done = applier.takeDone();
        while (done != null) {
            count++;
            if (done instanceof StateMachineTask.Entries entries) {
                onApplied(entries, nowNanos);
            } else if (done instanceof StateMachineTask.Reads applierReads) {
                applierReads.reads().forEach(openRequests::forget);
            } else if (done instanceof StateMachineTask.Restore restore) {
                nodeState.appliedTo(restore.snapshot.index());
                readiness.onRestored();
                snapshots.onRestored(restore.snapshot, restore.bytes);
            } else if (done instanceof StateMachineTask.Resume resume) {
                readiness.onRestored();
                snapshots.onRestored(resume.kept().snapshot(), resume.kept().snapshotBytes());
            } else if (done instanceof StateMachineTask.Pin pin) {
                snapshots.onPinned(pin);
            }
            done = applier.takeDone();
        }
        return count;
    }

    private void onApplied(StateMachineTask.Entries work, long nowNanos) {
        List<Entry> entries = work.message.entries();
        nodeState.appliedTo(entries.get(entries.size() - 1).index());
        compaction.appliedTo(nodeState.applied());
        NodeRequest.@Nullable Replicated<?> @Nullable [] finished = work.requests;
        if (finished != null) {
            for (NodeRequest.@Nullable Replicated<?> request : finished) {
                if (request != null) {
                    openRequests.forget(request);
                }
            }
        }
        for (Message response : work.message.responses()) {
            outbox.deliver(response, nowNanos);
        }
    }

    private int takeFetched() {
        int count = 0;
        LogReadTask done = log.isFetching() ? channels.fetched().poll() : null;
        while (done != null) {
            count++;
            log.onFetched(done, core::entriesFetched);
            done = channels.fetched().poll();
        }
        return count;
    }

    // ---- ticks

    private int tick(long nowNanos, boolean overloaded) {
        int due = ticks.takeDue(nowNanos);
        if (due == 0) {
            return 0;
        }
        writes.onRoomProgress(store.progressTowardsRoom());
        for (int i = 0; i < due; i++) {
            ticks.increment();
            peers.tick();
            health.tick(core.committed());
            commitStalls.tick();
            log.readMemory().tick(this::onSilentFollower);
            electionPolicy.tick();
            log.resumeReads(core::entriesFetched);
            if (nodeState.isLeader() || (!writes.diskHangs() && log.readFailure() == null)) {
                // Do not tick a follower whose disk hangs, because it would start an election but could not persist its
                // vote. Likewise, do not tick a follower that cannot read its log, because starting an election scans
                // the log for configuration changes.
                core.tick();
            }
        }
        logLimits.tick();
        snapshots.replaceIfStoreNeedsRoom();
        writes.addPostponed(overloaded);
        handover.answerFinishedRequests();
        declinesLeadership = health.declinesLeadership();
        handover.searchSuccessor();
        handover.leaveIfDiskHangs();

        String fault = health.fault();
        if (fault != null && commitStalls.isStuck()) {
            handover.stepDownWithoutSuccessor(fault);
        }
        handover.offerLeadership(
                fault == null ? commitStalls.fault() : fault, health.servingFault() == null && !commitStalls.isStuck());
        reads.dropEnded();
        statusReporter.sample(nowNanos);
        return due;
    }

    /**
     * Discards the log entries that were read from disk for an unresponsive follower, and pauses replication to it.
     * This frees memory for the other followers. Replication resumes when the follower responds to a heartbeat.
     */
    private void onSilentFollower(long follower) {
        log.dropFetched(follower);
        core.reportUnreachable(follower);
    }

    // ---- output of the Raft core

    private int handleReadies(long nowNanos) {
        int count = 0;
        while (writes.hasRoom() && core.hasReady()) {
            handle(core.ready(), nowNanos);
            count++;
        }
        return count;
    }

    private void handle(Ready ready, long nowNanos) {
        if (nodeState.update(ready)) {
            nodeState.publish();
            raftObserver.onLeader(nodeState.leader(), nodeState.term());
        }
        if (ready.softState() != null) {
            if (nodeState.isLeader()) {
                uncommitted.onElected();
                handover.onElected(log.lastIndex(), electionPolicy.wasChosen());
            } else {
                log.dropFetchedForFollowers();
                outbox.cancelSnapshots();
            }
            if (nodeState.knowsLeader()) {
                reads.leaderChanged();
            }
            handover.answerFinishedRequests();
        }
        List<ReadState> readStates = ready.readStates();
        for (int i = 0; i < readStates.size(); i++) {
            reads.onReadState(readStates.get(i));
        }
        List<Message> messages = ready.messages();
        for (int i = 0; i < messages.size(); i++) {
            Message message = messages.get(i);
            if (message instanceof Message.StorageAppend append) {
                if (!append.snapshot().isEmpty()) {
                    snapshots.onReceived(append.snapshot().metadata());
                    observer.onSnapshotReceived(nodeState.leader());
                }
                if (writes.maybePostpone(append)) {
                    onWritten(append, nowNanos);
                } else {
                    writes.add(append);
                }
            } else if (message instanceof Message.StorageApply apply) {
                commits.onCommitted(apply, nowNanos);
            } else if (message instanceof Message.InstallSnapshot install) {
                if (snapshots.approveTransfer(install)) {
                    outbox.send(install, nowNanos);
                }
            } else if (!isForwardedReadIndex(message) && readQuorum.maybeSend(message)) {
                if (message instanceof Message.TimeoutNow) {
                    lease.end(message.term());
                }
                outbox.send(message, nowNanos);
            }
        }
        reads.queueReached();
    }

    /**
     * Tells whether the Raft core is trying to forward another node's ReadIndex request to the leader. Such a message
     * is dropped, because a node may only send messages under its own id. The other node will retry with the new
     * leader.
     */
    private boolean isForwardedReadIndex(Message message) {
        return message instanceof Message.ReadIndex && message.from() != id;
    }

    /**
     * Cleans up after the node has stopped. Fails all unfinished requests and frees their memory. If the loop has its
     * own thread, also releases any state that was captured for a snapshot but never written.
     */
    @Override
    protected int afterStop() {
        quotas.close();
        log.clear();
        inbox.clear();
        applier.clear();
        int count = requestIntake.failAll(lifecycle.stoppedFailure());
        proposals.dropEnded();
        if (!sharesThread) {
            closeViews();
        }
        return count;
    }

    /**
     * Closes the point-in-time views of the state machine that were captured for snapshots but never written. Called
     * after the node has stopped. This method runs application code, and may therefore block.
     */
    public void closeViews() {
        StateMachineTask done = applier.takeDone();
        while (done != null) {
            if (done instanceof StateMachineTask.Pin pin && pin.pinned != null) {
                pin.pinned.drop();
            }
            done = applier.takeDone();
        }
    }
}
