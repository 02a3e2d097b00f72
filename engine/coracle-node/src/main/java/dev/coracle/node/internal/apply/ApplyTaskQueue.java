package dev.coracle.node.internal.apply;

import dev.coracle.node.KeptState;
import dev.coracle.node.internal.request.NodeRequest;
import dev.coracle.node.internal.work.StateMachineTask;
import dev.coracle.node.internal.work.WorkerQueues;
import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Queues tasks for the worker that runs the state machine (the applier), in execution order, and tracks the log index
 * that those tasks will reach. Used only by the node's event loop.
 */
public final class ApplyTaskQueue {
    /**
     * The maximum number of tasks that may be outstanding on the state machine's thread. Further tasks wait in a
     * backlog. The backlog needs no limit of its own, because the node limits its unapplied entries and unfinished
     * requests.
     */
    static final int CAPACITY = 1024;

    private static final int LITTLE_BYTES = 4 << 10;
    private static final int TASK_BYTES = 64;

    private final Queue<StateMachineTask> work;
    private final Queue<StateMachineTask> done;
    private final Runnable wakeApplier;

    /** The tasks that have not yet been handed to the state machine's thread, oldest first. */
    private final ArrayDeque<StateMachineTask> backlog = new ArrayDeque<>();

    /** The number of tasks in {@link #backlog} that contain configuration changes. */
    private int changes;

    /**
     * The number of waiting tasks at which expired reads are removed from {@link #backlog}. Otherwise they would pile
     * up while the state machine hangs.
     */
    private int sweepSize = CAPACITY;

    /**
     * The number of tasks that were submitted to the state machine's thread and whose results have not been collected.
     * It is at most {@link #CAPACITY}, which bounds the queues to and from that thread.
     */
    private int outstanding;

    /** The approximate size in bytes of all tasks added since the queue was last empty. */
    private long weight;

    /** The applied index that the state machine will have reached after all queued work. */
    private long lastIndex;

    public ApplyTaskQueue(WorkerQueues channels) {
        this.work = channels.applyWork();
        this.done = channels.applied();
        this.wakeApplier = channels.wakeApplier();
    }

    /** Returns the applied index that the state machine will have reached after all queued work. */
    public long lastIndex() {
        return lastIndex;
    }

    /**
     * Records that the entry at {@code index} is about to be queued for the state machine. Entries must come without
     * gaps.
     */
    public void advanceTo(long index) {
        Check.that(index == lastIndex + 1, "entry %d is committed after %d", index, lastIndex);
        lastIndex = index;
    }

    /** Adds a task for the state machine. It waits here until {@link #feed} hands it to the state machine's thread. */
    public void add(StateMachineTask newWork) {
        backlog.add(newWork);
        weight += weightOf(newWork);
        changes += changesMembers(newWork) ? 1 : 0;
        if (backlog.size() >= sweepSize) {
            backlog.removeIf(old -> old instanceof StateMachineTask.Reads reads
                    && reads.reads().stream().noneMatch(NodeRequest::isOpen));
            sweepSize = CAPACITY + 2 * backlog.size();
        }
    }

    /** Tells whether the state machine's thread has unfinished tasks. */
    public boolean isBusy() {
        return outstanding > 0;
    }

    /**
     * Checks whether the state machine has only a little work queued: a few small commands and reads, and no other kind
     * of task.
     */
    public boolean holdsLittle() {
        return weight < LITTLE_BYTES;
    }

    private static long weightOf(StateMachineTask task) {
        if (task instanceof StateMachineTask.Entries batch && batch.changes.isEmpty()) {
            List<Entry> entries = batch.message.entries();
            long bytes = TASK_BYTES;
            for (int i = 0; i < entries.size() && bytes < LITTLE_BYTES; i++) {
                bytes += entries.get(i).encodedSize();
            }
            return bytes;
        }
        return task instanceof StateMachineTask.Reads reads
                ? (long) TASK_BYTES * reads.reads().size()
                : LITTLE_BYTES;
    }

    /** Tells whether a configuration change is waiting to be handed to the state machine's thread. */
    public boolean changesMembers() {
        return changes > 0;
    }

    private static boolean changesMembers(StateMachineTask piece) {
        return piece instanceof StateMachineTask.Entries entries && !entries.changes.isEmpty();
    }

    /** Queues the restore of the state machine from a durable snapshot. */
    public void restore(SnapshotMetadata snapshot) {
        lastIndex = snapshot.index();
        add(new StateMachineTask.Restore(snapshot));
    }

    /** Queues the reopening of the state that the state machine has kept. */
    public void resume(KeptState kept) {
        lastIndex = kept.applied().index();
        add(new StateMachineTask.Resume(kept));
    }

    /** Hands as many waiting tasks to the state machine's thread as its queue can hold, and wakes that thread. */
    public void feed() {
        boolean fed = false;
        while (!backlog.isEmpty() && outstanding < CAPACITY) {
            StateMachineTask next = backlog.removeFirst();
            changes -= changesMembers(next) ? 1 : 0;
            Check.that(work.offer(next), "the applier's queue is full");
            outstanding++;
            fed = true;
        }
        if (fed) {
            wakeApplier.run();
        }
    }

    /**
     * Discards the tasks that have not been submitted to the state machine's thread. Called when the node has stopped.
     */
    public void clear() {
        backlog.clear();
    }

    /** Returns the next task that the state machine's thread has finished, or null if there is none. */
    @Nullable
    public StateMachineTask takeDone() {
        StateMachineTask next = outstanding == 0 ? null : done.poll();
        if (next != null) {
            outstanding--;
            weight = outstanding == 0 && backlog.isEmpty() ? 0 : weight;
        }
        return next;
    }
}
