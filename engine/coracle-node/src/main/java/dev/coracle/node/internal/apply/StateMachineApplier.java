package dev.coracle.node.internal.apply;

import dev.coracle.node.Clock;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StateMachine;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import dev.coracle.node.internal.base.ApplicationCodeWorker;
import dev.coracle.node.internal.base.NodeLifecycle;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.work.CapturedSnapshotState;
import dev.coracle.node.internal.work.StateMachineTask;
import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.raft.Check;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryType;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.function.BiFunction;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The worker that runs the state machine. It applies entries, restores snapshots, serves reads, and captures the state
 * for new snapshots. It does these tasks in the order in which the node's event loop queued them.
 */
public final class StateMachineApplier extends ApplicationCodeWorker {
    /**
     * The maximum number of entries that are applied before their proposers are given the results. Even small commands
     * may have large results, so keeping the results of many entries could fill the heap.
     */
    private static final int MAX_HELD_RESULTS = 8;

    /** The maximum number of queued tasks to run before the event loop is woken to collect the finished ones. */
    private static final int TURN_LIMIT = 64;

    private final long group;
    private final StateMachine stateMachine;
    private final SnapshotStore snapshots;
    private final StorageObserver observer;
    private final Clock clock;
    private final Queue<StateMachineTask> work;
    private final Queue<StateMachineTask> finished;

    /** Notifies the event loop that tasks have finished, and passes it the applied index. */
    private final LongConsumer onDone;
    /**
     * A factory for the {@code RestoreException} that is thrown if a snapshot cannot be restored. A factory is needed
     * because that exception's constructor is not public.
     */
    private final BiFunction<SnapshotMetadata, Exception, StorageException> restoreFailure;

    private final StateMachineCallMonitor activity;

    /**
     * Whether this applier runs on a real thread rather than in the simulator. Replies are batched with {@link FlushBatcher}
     * only on a real thread, because batching needs a real timer.
     */
    private boolean hasRealThread;

    private boolean begun;
    private boolean ended;
    private long appliedIndex;
    private long appliedTerm;
    private ConfState configuration;
    private volatile @Nullable SnapshotMetadata closedAt;

    public StateMachineApplier(
            NodeSettings settings,
            StateMachine stateMachine,
            SnapshotStore snapshots,
            Queue<StateMachineTask> work,
            Queue<StateMachineTask> finished,
            NodeLifecycle lifecycle,
            LongConsumer onDone,
            BiFunction<SnapshotMetadata, Exception, StorageException> restoreFailure) {
        super("apply", lifecycle);
        this.group = settings.group;
        this.configuration = settings.initialConfiguration;
        this.stateMachine = stateMachine;
        this.activity = new StateMachineCallMonitor(stateMachine::unloggedWork);
        this.snapshots = snapshots;
        this.observer = settings.storageObserver;
        this.clock = settings.storageClock;
        this.work = work;
        this.finished = finished;
        this.onDone = onDone;
        this.restoreFailure = restoreFailure;
    }

    /**
     * Tells this applier that it will run on a real thread rather than in the simulator. The applier then batches its
     * replies with {@link FlushBatcher}, whose timer does not work in simulated time.
     */
    public void onRealThread() {
        hasRealThread = true;
    }

    public StateMachineCallMonitor activity() {
        return activity;
    }

    /** Implements {@link dev.coracle.node.RaftNode#closedAt}. Any thread may call this. */
    public @Nullable SnapshotMetadata closedAt() {
        return closedAt;
    }

    @Override
    protected int turn(long nowNanos) throws StorageException {
        int count = 0;
        while (count < TURN_LIMIT && !lifecycle.hasStopped()) {
            StateMachineTask next = work.poll();
            if (next == null) {
                break;
            }
            activity.enter();
            perform(next);
            activity.leave();
            if (lifecycle.hasStopped() && !(next instanceof StateMachineTask.Pin)) {
                // The task may be incomplete, so do not report it as finished.
                break;
            }
            Check.that(finished.offer(next), "more work came back than was handed out");
            if (next instanceof StateMachineTask.Pin pin && pin.pinned != null && lifecycle.hasStopped()) {
                // The node has stopped, so the view of the state machine that was just captured may never be written as
                // a snapshot. Close the view here to avoid a leak.
                pin.pinned.drop();
            }
            count++;
        }
        if (count > 0) {
            onDone.accept(appliedIndex);
        }
        return count;
    }

    private void perform(StateMachineTask next) throws StorageException {
        // Clear an interrupt flag that the state machine may have left set in an earlier call.
        Thread.interrupted();
        if (!begun) {
            begun = true;
            if (!(next instanceof StateMachineTask.Restore || next instanceof StateMachineTask.Resume)) {
                begin(StateMachineCallMonitor.Step.BEGIN, 0);
                stateMachine.beginEmpty();
            }
        }
        if (next instanceof StateMachineTask.Entries entries) {
            inBurst(entries.requests == null ? 0 : entries.requests.length, () -> apply(entries));
        } else if (next instanceof StateMachineTask.Reads reads) {
            inBurst(reads.reads().size(), () -> read(reads.reads()));
        } else if (next instanceof StateMachineTask.Restore restore) {
            restore(restore);
        } else if (next instanceof StateMachineTask.Resume resume) {
            begin(StateMachineCallMonitor.Step.RESUME, resume.kept().applied().index());
            stateMachine.resume(resume.kept());
            continueAfter(resume.kept().applied());
        } else if (next instanceof StateMachineTask.Pin pin) {
            begin(StateMachineCallMonitor.Step.PIN, appliedIndex);
            pin(pin);
        }
    }

    private void inBurst(int items, Runnable work) {
        FlushBatcher.run(hasRealThread ? items : 0, work);
    }

    private void read(List<NodeRequest.Read> reads) {
        for (NodeRequest.Read read : reads) {
            if (lifecycle.hasStopped()) {
                return;
            }
            begin(StateMachineCallMonitor.Step.READ, appliedIndex);
            read.done(appliedIndex);
        }
    }

    private void begin(StateMachineCallMonitor.Step step, long index) {
        requireNotAbandoned();
        activity.begin(step, index);
    }

    private void apply(StateMachineTask.Entries batch) {
        List<Entry> entries = batch.message.entries();
        NodeRequest.@Nullable Replicated<?> @Nullable [] requests = batch.requests;
        long begin = clock.nanoTime();
        int change = 0;
        int answered = 0;
        int i = 0;
        for (; i < entries.size() && !lifecycle.hasStopped(); i++) {
            if (i - answered == MAX_HELD_RESULTS) {
                finish(requests, answered, i);
                answered = i;
            }
            Entry entry = entries.get(i);
            Check.that(entry.index() == appliedIndex + 1, "entry %d comes after %d", entry.index(), appliedIndex);
            begin(StateMachineCallMonitor.Step.APPLY, entry.index());
            if (entry.type() != EntryType.NORMAL) {
                noteChange(entry.index(), batch.changes.get(change++));
            } else if (!entry.isEmpty()) {
                byte[] data = entry.data();
                Object result = stateMachine.apply(
                        entry.index(), entry.term(), data == null ? new byte[0] : data, entry.context());
                // Clear the interrupt flag, so that one command cannot change how the next one behaves on this node.
                Thread.interrupted();
                if (requests != null && requests[i] instanceof NodeRequest.Proposal proposal) {
                    proposal.result = result;
                }
            }
            appliedIndex = entry.index();
            appliedTerm = entry.term();
            activity.appliedTo(appliedIndex);
        }
        observer.onApplied(clock.nanoTime() - begin, i);
        finish(requests, answered, i);
    }

    private static void finish(NodeRequest.@Nullable Replicated<?> @Nullable [] requests, int from, int to) {
        if (requests != null) {
            for (int i = from; i < to; i++) {
                NodeRequest.Replicated<?> request = requests[i];
                if (request != null) {
                    request.finish();
                }
            }
        }
    }

    private void noteChange(long index, StateMachineTask.Change noted) {
        if (noted.change() != null) {
            configuration = noted.configuration();
            stateMachine.configurationChanged(index, noted.change(), configuration);
        }
    }

    private void restore(StateMachineTask.Restore task) throws StorageException {
        SnapshotMetadata metadata = task.snapshot;
        long begin = clock.nanoTime();
        begin(StateMachineCallMonitor.Step.VERIFY, metadata.index());
        try (SnapshotStore.Source source = snapshots.open(group, metadata.id())) {
            activity.continueWith(StateMachineCallMonitor.Step.RESTORE);
            stateMachine.restore(metadata, activity.watch(source.data()));
            task.bytes = source.size();
            observer.onSnapshotRestored(clock.nanoTime() - begin, task.bytes);
        } catch (IOException | RuntimeException e) {
            throw e.getCause() instanceof StorageException storage ? storage : restoreFailure.apply(metadata, e);
        }
        continueAfter(metadata);
    }

    private void continueAfter(SnapshotMetadata metadata) {
        appliedIndex = metadata.index();
        appliedTerm = metadata.term();
        activity.appliedTo(appliedIndex);
        configuration = metadata.confState();
    }

    private void pin(StateMachineTask.Pin pin) {
        SnapshotMetadata metadata = applied();
        pin.pinned = new CapturedSnapshotState(metadata, stateMachine.snapshot(metadata));
    }

    private SnapshotMetadata applied() {
        return new SnapshotMetadata(appliedIndex, appliedTerm, configuration);
    }

    @Override
    protected int afterStop() {
        if (!ended) {
            ended = true;
            stateMachine.end();
            // A call that has thrown was never left. The lifecycle does not record a failure that follows the close.
            if (appliedIndex > 0 && lifecycle.failure() == null && !activity.isInCall()) {
                closedAt = applied();
            }
        }
        return 0;
    }
}
