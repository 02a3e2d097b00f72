package dev.coracle.node;

import dev.coracle.raft.Check;
import dev.coracle.raft.ConfChangeCodec;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.HardState;
import dev.coracle.raft.InvalidConfChangeException;
import dev.coracle.raft.Message;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RandomSource;
import dev.coracle.raft.RawNode;
import dev.coracle.raft.ReadState;
import dev.coracle.raft.Ready;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The consensus thread's work, and the only user of the core: time, messages and requests go in, writes, messages and
 * committed entries come out. No user code runs here but replies, and nothing waits.
 *
 * <p>A {@link #turn} reads from top to bottom, and so do the methods that it calls: what the other agents have done, time,
 * messages, requests, and then what the core wants done. What must be remembered from turn to turn is in the classes of
 * the fields, each with its invariant.
 *
 * <p>The log in memory holds exactly what the storage writer has made durable: it changes when a write comes back, in
 * the order of the writes, and before the core hears of it.
 */
final class Loop extends NodeAgent {
    /** How many messages, and how many requests, are taken in one turn. */
    private static final int TURN_LIMIT = 1024;

    private static final Logger LOGGER = LoggerFactory.getLogger(RaftNode.class);

    private final long group;
    private final long id;
    private final RawNode raw;
    private final StoredLog log;
    private final LogStore store;
    private final ConfChangeCodec codec;
    private final StorageObserver observer;
    private final RaftObserver raftObserver;

    private final Standing standing;
    private final Ticks ticks;
    private final Lease lease;
    private final FollowerPromise promise;

    private final Inbox inbox;
    private final Transport transport;
    private final boolean newerChanges;
    private final HeartbeatNotes notes;

    private final CommitNews news = new CommitNews();
    private final Linger linger = new Linger();

    /** When this turn began. */
    private long turnNanos;

    /** Whether something was sent since the last flush. */
    private boolean sent;

    private final Channels channels;
    private final OutstandingWrites writes;
    private final CommittedEntries committed;
    private final ApplierQueue applier;
    private final SnapshotCycle snapshots;
    private final SnapshotCleanup cleanup;
    private final BooleanSupplier demandForRoom;
    private final BooleanSupplier reserveSnapshot;
    private final LongSupplier snapshotFileBytes;
    private final Compaction compaction;

    private final RequestQueue requests;
    private final OpenRequests open;
    private final PendingProposals proposals;
    private final Proposer proposer;
    private final LinearizableReads reads;
    private final AwaitedIndexes awaitedIndexes;
    private final Handover handover;

    private final Health health;
    private final CommitWatch commitWatch;
    private final Candidacy candidacy;
    private final Failover failover;
    private final Readiness readiness;
    private final PeerWatch peers;
    private final UnappliedAge unappliedAge = new UnappliedAge();

    private volatile Runnable help = this::wake;

    /** The queues between the loop and the other agents, and how to wake those. */
    record Channels(
            SpscAtomicArrayQueue<WriteWork> writes,
            SpscAtomicArrayQueue<WriteWork> written,
            AtomicLong releasable,
            Runnable wakeStorage,
            SpscAtomicArrayQueue<ApplyWork> work,
            SpscAtomicArrayQueue<ApplyWork> done,
            Runnable wakeApplier,
            SpscAtomicArrayQueue<SnapshotWork> snapshotWork,
            SpscAtomicArrayQueue<SnapshotWork.Result> snapshotsWritten,
            Runnable wakeSnapshotWriter,
            SpscAtomicArrayQueue<FetchWork> fetched) {}

    Loop(
            NodeConfig config,
            RawNode raw,
            StoredLog log,
            LogStore store,
            ConfChangeCodec codec,
            Transport transport,
            RandomSource random,
            Inbox inbox,
            RequestQueue requests,
            Channels channels,
            ApplierActivity activity,
            SnapshotCleanup cleanup,
            BooleanSupplier demandForRoom,
            BooleanSupplier reserveSnapshot,
            LongSupplier snapshotFileBytes,
            Supplier<@Nullable String> snapshotFault,
            Lifecycle lifecycle) {
        super("loop", lifecycle);
        HardState hardState = log.recoveredState();
        SnapshotMetadata recovered = log.snapshotMetadata();
        this.group = config.group;
        this.id = config.id;
        this.raw = raw;
        this.log = log;
        this.store = store;
        this.codec = codec;
        this.observer = config.storageObserver;
        this.raftObserver = config.observer;

        this.standing = new Standing(hardState, recovered.index(), raw.status().configuration());
        this.ticks = new Ticks(config);
        this.lease = new Lease(config);
        this.promise = new FollowerPromise(config, raw, lease, ticks, hardState.isEmpty());

        this.inbox = inbox;
        this.transport = transport;
        this.newerChanges = transport.takesNewerChanges();
        this.notes = config.heartbeatNotes;

        this.channels = channels;
        this.writes = new OutstandingWrites(config, hardState, log.storedCommit(), channels, ticks);
        this.committed = new CommittedEntries(writes);
        this.applier = new ApplierQueue(channels);
        this.snapshots = new SnapshotCycle(config, recovered);
        this.cleanup = cleanup;
        this.demandForRoom = demandForRoom;
        this.reserveSnapshot = reserveSnapshot;
        this.snapshotFileBytes = snapshotFileBytes;
        this.compaction = new Compaction(config, raw, log, store, ticks, channels);

        this.requests = requests;
        this.open = new OpenRequests(config, standing, requests);
        this.proposals = new PendingProposals(open::failLost);
        this.proposer = new Proposer(config, raw, store, open, proposals);
        this.reads = new LinearizableReads(config, raw, standing, ticks, lease, applier, random);
        this.awaitedIndexes = new AwaitedIndexes(applier);
        this.handover = new Handover(config, raw, standing, ticks, writes, open);

        this.health = new Health(config, store, writes, applier, activity, snapshotFault);
        this.commitWatch = new CommitWatch(config, raw, standing, log);
        this.candidacy = new Candidacy(config, raw, log, health);
        this.failover = new Failover(config, raw, standing, promise, health);
        this.readiness = new Readiness(config, standing, ticks, log, health);
        this.peers = new PeerWatch(config, standing);
        if (recovered.index() > 0) {
            applier.restore(recovered);
        }
    }

    NodeView view() {
        return standing.view();
    }

    @Override
    public void onHelp(Runnable newHelp) {
        help = newHelp;
    }

    @Override
    public long restNanos(long nowNanos) {
        if (lifecycle.hasStopped()) {
            // After a stop nothing leaves any more, so it must not keep the thread busy.
            return Long.MAX_VALUE;
        }
        return Math.min(news.restNanos(nowNanos), Math.min(linger.restNanos(nowNanos), failover.restNanos(nowNanos)));
    }

    /** Runs the loop on this thread if nobody else does, and sees to it that it is run otherwise. */
    void help() {
        help.run();
    }

    @Override
    int turn(long nowNanos) {
        turnNanos = nowNanos;
        // Without room for one more write the core must not be asked for work, and so it must not be given any: the
        // node stands still, as if its process were stopped, and counts the time as passed when it goes on.
        boolean room = writes.hasRoom();
        int work = takeWritten() + takeApplied() + takeSnapshots();
        if (room) {
            work += tick(nowNanos) + takeFetched() + takeMessages();
        }
        // Also without room, or it would stay due and keep the thread busy. A pre-vote needs no write.
        failover.advance(nowNanos);
        work += takeRequests(nowNanos);
        boolean lingers =
                linger.holds(room && standing.leads() ? open.waiting().size() : 0, proposals.size(), nowNanos);
        if (room) {
            work += startWaiting(lingers);
            reads.askAgain();
        }
        work += handleReadies();
        beginCleaning();
        beginSnapshot(nowNanos);
        compaction.compact();
        if (applier.changesMembers()) {
            // Before the applier hears of it: who is removed shall still be told that it is, and the applier's user may
            // close the connection.
            sendNews();
            flush();
        }
        awaitedIndexes.queueReached();
        // The applier begins while the messages leave.
        applier.feed();
        if (news.restNanos(nowNanos) == 0) {
            sendNews();
        }
        flush();
        open.endTurn(nowNanos);
        readiness.update();
        peers.update();
        standing.publish();
        return work;
    }

    // ---- what comes back from the other agents

    private int takeWritten() {
        int count = 0;
        WriteWork done = writes.takeDone();
        while (done != null) {
            count++;
            if (done instanceof WriteWork.Append append) {
                onWritten(append.message());
            } else if (done instanceof WriteWork.Record record) {
                onRecorded(record.snapshot());
            } else {
                releaseCommitted();
                reads.queueReached();
            }
            done = writes.takeDone();
        }
        return count;
    }

    private void onWritten(Message.StorageAppend message) {
        if (!message.snapshot().isEmpty()) {
            SnapshotMetadata snapshot = message.snapshot().metadata();
            log.restore(snapshot);
            standing.configured(snapshot.confState());
            proposals.skipTo(snapshot.index(), open::failSkipped);
            committed.requireNone();
            applier.restore(snapshot);
            reads.queueReached();
        }
        log.append(message.entries());
        for (Message response : message.responses()) {
            deliver(response);
        }
    }

    private void onRecorded(SnapshotMetadata snapshot) {
        // Still newer than what the log begins with, unless a leader's was written between the two.
        if (log.advanceSnapshot(snapshot)) {
            // Not the sum: both count the files that were copied.
            compaction.snapshotAdvanced(Math.max(snapshots.writtenBytes(), snapshotFileBytes.getAsLong()));
        }
        cleanup.onInUse(snapshot.id());
        endSnapshot(null, snapshot);
    }

    private int takeApplied() {
        int count = 0;
        ApplyWork done = applier.takeDone();
        while (done != null) {
            count++;
            if (done instanceof ApplyWork.Entries entries) {
                onApplied(entries);
            } else if (done instanceof ApplyWork.Reads applierReads) {
                applierReads.reads().forEach(open::forget);
            } else if (done instanceof ApplyWork.Restore restore) {
                standing.appliedTo(restore.snapshot().index());
                cleanup.onInUse(restore.snapshot().id());
            } else if (done instanceof ApplyWork.Pin pin) {
                onPinned(pin);
            }
            done = applier.takeDone();
        }
        return count;
    }

    private void onApplied(ApplyWork.Entries work) {
        List<Entry> entries = work.message.entries();
        standing.appliedTo(entries.get(entries.size() - 1).index());
        compaction.appliedTo(standing.applied());
        Request.@Nullable OfLog<?> @Nullable [] finished = work.requests;
        if (finished != null) {
            for (Request.@Nullable OfLog<?> request : finished) {
                if (request != null) {
                    open.forget(request);
                }
            }
        }
        for (Message response : work.message.responses()) {
            deliver(response);
        }
    }

    private void onPinned(ApplyWork.Pin pin) {
        PinnedState pinned = pin.pinned;
        if (pinned == null) {
            throw Check.fail("the applier pinned nothing");
        }
        handToSnapshotWriter(new SnapshotWork.Write(pinned));
    }

    private void handToSnapshotWriter(SnapshotWork work) {
        Check.that(channels.snapshotWork.offer(work), "the snapshot writer's queue is full");
        channels.wakeSnapshotWriter.run();
    }

    private int takeSnapshots() {
        // Its record is one more write.
        if (!writes.hasRoom()) {
            return 0;
        }
        SnapshotWork.Result result = channels.snapshotsWritten.poll();
        if (result instanceof SnapshotWork.Outcome outcome) {
            onSnapshotOutcome(outcome);
        } else if (result instanceof SnapshotWork.Cleaned cleaned) {
            cleanup.finish(cleaned);
        }
        return result == null ? 0 : 1;
    }

    private void onSnapshotOutcome(SnapshotWork.Outcome result) {
        SnapshotMetadata snapshot = result.snapshot();
        if (snapshot.index() < snapshots.newest().index()) {
            // A leader's snapshot came in meanwhile. It answers the requests once it is recorded.
            snapshots.cancel();
            cleanup.onStored(snapshot.id());
        } else if (result instanceof SnapshotWork.Written written) {
            onSnapshotWritten(written);
        } else if (result instanceof SnapshotWork.Verified verified && verified.readable()) {
            endSnapshot(null, snapshot);
        } else {
            snapshots.checkFailed();
            if (!store.hasSpace()) {
                commitWatch.probe();
            }
        }
    }

    private void onSnapshotWritten(SnapshotWork.Written written) {
        SnapshotMetadata snapshot = written.snapshot();
        if (written.failure() != null) {
            endSnapshot("it could not be written: " + written.failure(), snapshot);
        } else if (snapshot.index() == snapshots.newest().index()) {
            // It replaces a file whose record is in the log already.
            endSnapshot(null, snapshot);
        } else {
            snapshots.advanceTo(snapshot, written.bytes());
            cleanup.onRecorded(snapshot.id());
            writes.add(snapshot);
        }
    }

    private void endSnapshot(@Nullable String failure, SnapshotMetadata snapshot) {
        for (Request.TakeSnapshot request : snapshots.finish(snapshot.index())) {
            if (failure == null) {
                request.done(snapshot);
            } else {
                request.fail(Failure.of(Failure.Kind.SNAPSHOT_FAILED, failure));
            }
            open.forget(request);
        }
    }

    private int takeFetched() {
        int count = 0;
        FetchWork done = channels.fetched.poll();
        while (done != null) {
            count++;
            raw.entriesFetched(log.onFetched(done));
            done = channels.fetched.poll();
        }
        return count;
    }

    // ---- time

    private int tick(long nowNanos) {
        int due = ticks.takeDue(nowNanos);
        if (due == 0) {
            return 0;
        }
        for (int i = 0; i < due; i++) {
            ticks.pass();
            peers.tick();
            health.tick();
            commitWatch.tick();
            candidacy.tick();
            if (standing.leads() || !writes.diskHangs()) {
                // Else it would campaign, and could not make its vote durable.
                raw.tick();
            }
        }
        if (demandForRoom.getAsBoolean()) {
            snapshots.renew();
        }
        writes.addPostponed();
        handover.check();
        handover.leaveHangingDisk();

        String fault = health.fault();
        if (fault != null && commitWatch.isStuck()) {
            handover.leaveWithoutSuccessor(fault);
        }
        handover.offerLeadership(
                fault == null ? commitWatch.fault() : fault, health.servingFault() == null && !commitWatch.isStuck());
        reads.dropEnded();
        unappliedAge.update(standing.leaderCommit(), standing.applied(), nowNanos);
        return due;
    }

    // ---- messages

    private int takeMessages() {
        int count = 0;
        Map.Entry<Long, byte[]> note = inbox.pollNote();
        while (note != null) {
            count++;
            notes.received(note.getKey(), note.getValue());
            standing.leaderCommitted(notes.knownCommit());
            note = inbox.pollNote();
        }
        while (count < TURN_LIMIT) {
            Message report = inbox.pollReport();
            if (report == null) {
                break;
            }
            count++;
            if (report instanceof Message.SnapshotStatus status) {
                raw.reportSnapshot(status.from(), status.reject());
                observer.onSnapshotSent(status.from(), status.reject());
                if (status.reject()) {
                    snapshots.suspect(turnNanos);
                    commitWatch.snapshotFailed(status.from());
                }
            } else {
                raw.reportUnreachable(report.from());
                observer.onSendFailed(report.from());
            }
        }
        for (Long peer = inbox.pollRefusal(); peer != null; peer = inbox.pollRefusal()) {
            count++;
            failover.connectionRefused(peer, turnNanos);
        }
        boolean heard = false;
        for (int i = 0; i < TURN_LIMIT; i++) {
            Message message = nextMessage();
            if (message == null) {
                break;
            }
            count++;
            peers.received(message, turnNanos);
            // Dropping an append is safe, and keeps the heartbeats behind it from waiting for the disk.
            boolean lost = message instanceof Message.Append && !writes.hasRoomForEntries();
            if (!lost
                    && !committed.wouldBeOvertakenBy(message)
                    && !proposesWhatSomeIgnore(message)
                    && !isAnsweredFromLease(message)
                    && !candidacy.declines(message)
                    && !failover.ignores(message)
                    && !promise.forbidsVote(message)) {
                raw.step(candidacy.incoming(LeaseWaiver.removeFrom(message)));
                failover.received(message);
                if (promise.hear(message)) {
                    heard = true;
                    readiness.heard(message);
                    if (message instanceof Message.Append append) {
                        standing.leaderCommitted(append.commit());
                    }
                }
            }
        }
        if (heard) {
            promise.countFromNow();
            failover.leaderHeard(turnNanos);
        }
        return count;
    }

    private @Nullable Message nextMessage() {
        Message snapshot = cleanup.nextMessage(inbox);
        return snapshot == null ? inbox.poll() : snapshot;
    }

    /** Answers another node's question from the lease, if there is one. */
    private boolean isAnsweredFromLease(Message message) {
        Message.ReadIndexReply answer = reads.answerFromLease(message);
        if (answer == null) {
            return false;
        }
        send(answer);
        return true;
    }

    /** What this node would not propose it does not take from others either. */
    private boolean proposesWhatSomeIgnore(Message message) {
        if (newerChanges || !(message instanceof Message.Propose)) {
            return false;
        }
        for (Entry entry : message.entries()) {
            if (entry.type() == EntryType.CONF_CHANGE_V2) {
                LOGGER.warn(
                        "node {} drops a proposal of node {}: members of this cluster may ignore its form",
                        id,
                        Long.toUnsignedString(message.from()));
                return true;
            }
        }
        return false;
    }

    // ---- requests

    private int takeRequests(long nowNanos) {
        int count = 0;
        while (count < TURN_LIMIT) {
            Request<?> request = requests.poll();
            if (request == null) {
                break;
            }
            count++;
            open.add(request);
            if (request.deadlineNanos - nowNanos <= 0) {
                open.fail(request, Failure.of(Failure.Kind.OVERLOADED, "its deadline passed before its turn came"));
            } else if (request instanceof Request.OfLog<?> ofLog) {
                ofLog.arriveAt(nowNanos);
                open.waiting().addLast(ofLog);
                linger.arrived();
            } else if (request.needsLeader()) {
                open.waitingForLeader().addLast(request);
            } else {
                serve(request);
            }
        }
        return count;
    }

    /** What needs no leader is served at once. */
    private void serve(Request<?> request) {
        if (request instanceof Request.ReadAt read) {
            awaitedIndexes.add(read);
        } else if (request instanceof Request.Read read) {
            applier.add(new ApplyWork.Reads(List.of(read)));
        } else if (request instanceof Request.TakeSnapshot takeSnapshot) {
            snapshots.await(takeSnapshot, raw.committed());
        } else if (request instanceof Request.AskStatus askStatus) {
            askStatus.done(status());
            open.forget(request);
        } else if (request instanceof Request.Campaign campaign) {
            // Alone, it has nobody to wait for, unless a leader of the members before still counts on it.
            boolean bound = promise.isBinding() && (standing.knowsLeader() || !isOnlyVoter());
            if (!bound) {
                raw.campaign();
            }
            campaign.done(!bound);
            open.forget(request);
        } else if (request instanceof Request.ForgetLeader forgetLeader) {
            forgetLeader.done(raw.forgetLeader().isAccepted());
            open.forget(request);
        } else if (request instanceof Request.StepDown stepDown) {
            handover.stepDown(stepDown);
        } else {
            throw Check.unreachable("a request that nobody serves");
        }
    }

    private boolean isOnlyVoter() {
        ConfState configuration = standing.configuration();
        return configuration.voters().equals(List.of(id))
                && configuration.votersOutgoing().isEmpty();
    }

    private NodeStatus status() {
        String fault = health.fault();
        long usableBytes = store.usableBytes();
        return new NodeStatus(
                raw.status(),
                log.firstIndex(),
                log.lastIndex(),
                snapshots.newest(),
                snapshots.isUnderWay(),
                requests.openBytes(),
                writes.count(),
                store.syncs(),
                standing.leaderCommit(),
                proposals.size(),
                writes.hasRoom() ? readiness.obstacle(snapshots.newest().index()) : "its disk does not keep up",
                fault == null ? List.of() : List.of(fault),
                new Vitals(
                        peers.silentPeers(),
                        peers.toleratedFailures(),
                        unappliedAge.update(standing.leaderCommit(), standing.applied(), turnNanos),
                        usableBytes == Long.MAX_VALUE ? -1 : usableBytes));
    }

    /**
     * Begins what waits, as far as a leader is known, and the disk and a batch have room.
     *
     * @param lingers whether proposals wait on
     */
    private int startWaiting(boolean lingers) {
        int count = 0;
        if (standing.knowsLeader()) {
            count += lingers ? 0 : proposeWaiting();
            count += startWaitingForLeader();
        }
        proposer.proposeBatch();
        reads.askTurn();
        return count;
    }

    private int proposeWaiting() {
        // Proposals wait for the outcome of an offer, unless a full disk refuses them anyway.
        boolean held = handover.isOffering() && store.hasSpace();
        return proposer.proposeWaiting(standing.leader(), writes.hasRoomForEntries() && !held);
    }

    private int startWaitingForLeader() {
        int count = open.waitingForLeader().size();
        for (int i = 0; i < count; i++) {
            Request<?> request = open.waitingForLeader().removeFirst();
            if (!request.isOpen()) {
                continue;
            }
            if (request instanceof Request.Read read) {
                reads.add(read);
            } else if (standing.leader() != id) {
                open.failNotLeader(request, standing.leader());
            } else if (request instanceof Request.Transfer transfer) {
                // Behind the proposals that are here, which a transfer under way would refuse. Those that find no room
                // in this turn are refused, for certain not done.
                proposeWaiting();
                proposer.proposeBatch();
                handover.transfer(transfer);
            }
        }
        return count;
    }

    // ---- what the core wants done

    private int handleReadies() {
        int count = 0;
        while (writes.hasRoom() && raw.hasReady()) {
            handle(raw.ready());
            count++;
        }
        return count;
    }

    private void handle(Ready ready) {
        if (standing.update(ready)) {
            standing.publish();
            raftObserver.onLeader(standing.leader(), standing.term());
        }
        if (ready.softState() != null) {
            if (!standing.leads()) {
                log.forgetFetched();
                transport.cancelSnapshots(group);
            }
            if (standing.knowsLeader()) {
                reads.leaderChanged();
            }
            handover.check();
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
                    snapshots.receive(append.snapshot().metadata());
                    cleanup.onRecorded(append.snapshot().metadata().id());
                    observer.onSnapshotReceived(standing.leader());
                }
                if (writes.postpone(append)) {
                    onWritten(append);
                } else {
                    writes.add(append);
                }
            } else if (message instanceof Message.StorageApply apply) {
                committed.add(apply);
                releaseCommitted();
            } else if (message instanceof Message.InstallSnapshot install && isTooOldFor(install)) {
                // Its receiver would ignore a snapshot that does not know it, and wait for ever.
                raw.reportSnapshot(install.to(), true);
                snapshots.demand();
            } else if (!isQuestionOfAnother(message)) {
                if (message instanceof Message.TimeoutNow) {
                    lease.end(message.term());
                }
                if (message instanceof Message.InstallSnapshot install) {
                    compaction.snapshotSent(install.to(), install.snapshot().index());
                }
                send(message);
            }
        }
        reads.queueReached();
    }

    /** A follower's core passes these on, but a connection speaks for one node. The asker repeats it to the new leader. */
    private boolean isQuestionOfAnother(Message message) {
        return message instanceof Message.ReadIndex && message.from() != id;
    }

    private static boolean isTooOldFor(Message.InstallSnapshot install) {
        return !install.snapshot().metadata().confState().contains(install.to());
    }

    /** Queues the committed entries that need not wait for the disk. */
    private void releaseCommitted() {
        Message.StorageApply next = committed.poll();
        while (next != null) {
            queueCommitted(next);
            next = committed.poll();
        }
    }

    /**
     * Queues committed entries for the applier, each with the request that waits for it. Configuration changes take
     * effect here, in the order of the log; the applier only notes them.
     */
    private void queueCommitted(Message.StorageApply apply) {
        List<Entry> entries = apply.entries();
        int answered = 0;
        Request.@Nullable OfLog<?> @Nullable [] waitingFor = null;
        Request.@Nullable OfLog<?> oldest = null;
        List<ApplyWork.Change> changes = List.of();
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            applier.advanceTo(entry.index());
            snapshots.count(entry.encodedSize());
            Request.OfLog<?> request = proposals.take(entry.term(), entry.index());
            oldest = oldest == null ? request : oldest;
            if (entry.type() != EntryType.NORMAL) {
                if (changes.isEmpty()) {
                    changes = new ArrayList<>();
                }
                changes.add(putIntoForce(entry, request));
            }
            if (request != null && request.isOpen()) {
                if (waitingFor == null) {
                    waitingFor = new Request.OfLog<?>[entries.size()];
                }
                waitingFor[i] = request;
                answered++;
            }
        }
        if (oldest != null) {
            observer.onCommitted(turnNanos - oldest.arrivedNanos());
            linger.answered(answered, turnNanos);
        }
        applier.add(new ApplyWork.Entries(apply, waitingFor, changes));
    }

    /**
     * Every node comes to the same result here, since all see the same changes in the same order. A node that
     * has joined a cluster of raft-rs's dialect begins with newer members than its log does. An old change may not fit these
     * and is refused; that does no harm, as the last change that names a member decides about it.
     */
    private ApplyWork.Change putIntoForce(Entry entry, Request.@Nullable OfLog<?> request) {
        String reason;
        try {
            ConfChangeV2 change = codec.decode(entry);
            ConfState configuration = raw.applyConfChange(change);
            standing.configured(configuration);
            lease.interrupt();
            if (request instanceof Request.Configuration waitingRequest) {
                waitingRequest.tookEffect(configuration);
            }
            return new ApplyWork.Change(change, configuration);
        } catch (ConfChangeCodec.MalformedException | InvalidConfChangeException e) {
            reason = String.valueOf(e.getMessage());
        }
        LOGGER.warn("node {} refuses the configuration change at {}: {}", id, entry.index(), reason);
        if (request != null) {
            open.fail(request, Failure.of(Failure.Kind.REFUSED_CONFIG, reason));
        }
        return new ApplyWork.Change(null, ConfState.EMPTY);
    }

    private void beginCleaning() {
        // Else a stored snapshot may yet be recorded: one that the core has accepted, or this node's own of the same
        // id.
        if (cleanup.isDue() && !raw.hasReady() && !snapshots.isUnderWay()) {
            handToSnapshotWriter(cleanup.begin());
        }
    }

    private void beginSnapshot(long nowNanos) {
        long index = applier.lastIndex();
        boolean requested = snapshots.isRequested(index);
        boolean due = snapshots.isDue(nowNanos) || requested;
        SnapshotMetadata newest = snapshots.newest();
        if (index < newest.index()) {
            // A leader's is on its way into the log.
            return;
        }
        if (due && (index > newest.index() || snapshots.isObsolete())) {
            if (reserveSnapshot.getAsBoolean()) {
                snapshots.begin();
                applier.add(new ApplyWork.Pin());
            }
        } else if (newest.index() > 0 && (requested || snapshots.isCheckDue(nowNanos))) {
            snapshots.beginCheck();
            String fault = health.snapshotFault();
            if (fault == null) {
                handToSnapshotWriter(new SnapshotWork.Verify(newest));
            } else {
                // A replacement would have the same fault.
                endSnapshot(fault, newest);
            }
        } else if (due) {
            endSnapshot(index == 0 ? "there is nothing in the log yet" : null, newest);
        }
    }

    // ---- messages that leave

    private void deliver(Message message) {
        if (message.to() == id) {
            raw.step(message);
        } else {
            send(message);
        }
    }

    private void send(Message message) {
        if (news.keep(message, turnNanos)) {
            return;
        }
        Message.Append older = news.take(message.to());
        if (older != null && !(message instanceof Message.Append)) {
            transport.send(group, older);
        }
        transport.send(group, outgoing(message));
        sent = true;
        peers.sent(message, turnNanos);
        failover.sent(message);
        if (message instanceof Message.Heartbeat) {
            sendNote(message.to(), notes.forFollower(message.to()));
        } else if (message instanceof Message.HeartbeatReply) {
            sendNote(message.to(), notes.forLeader(message.to()));
        }
    }

    private Message outgoing(Message message) {
        if (message instanceof Message.Heartbeat heartbeat && lease.maybeWaive()) {
            return LeaseWaiver.addTo(heartbeat);
        }
        return Candidacy.outgoing(writes.hasDurableState() ? message : promise.withheld(message));
    }

    private void sendNews() {
        for (Message.Append next = news.takeAny(); next != null; next = news.takeAny()) {
            transport.send(group, next);
            sent = true;
        }
    }

    private void sendNote(long to, byte @Nullable [] note) {
        if (note != null) {
            transport.sendNote(group, to, note);
        }
    }

    private void flush() {
        if (sent) {
            sent = false;
            transport.flush();
        }
    }

    // ---- the end

    /** Ends every request. */
    @Override
    int afterStop() {
        open.failAll(lifecycle.refusal());
        int count = 0;
        Request<?> request = requests.poll();
        while (request != null) {
            request.fail(lifecycle.refusal());
            count++;
            request = requests.poll();
        }
        ApplyWork done = applier.takeDone();
        while (done != null) {
            if (done instanceof ApplyWork.Pin pin && pin.pinned != null) {
                pin.pinned.drop();
            }
            done = applier.takeDone();
        }
        return count;
    }
}
