package dev.coracle.node.internal.work;

import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;

/**
 * The queues between the event loop and its background workers, and the callbacks that wake those workers.
 *
 * @param releasableIndex the index up to which the storage writer may delete log entries
 */
public record WorkerQueues(
        Queue<LogWriteTask> writes,
        Queue<LogWriteTask> written,
        AtomicLong releasableIndex,
        Runnable wakeStorage,
        Queue<StateMachineTask> applyWork,
        Queue<StateMachineTask> applied,
        Runnable wakeApplier,
        SpscAtomicArrayQueue<SnapshotWriterTask> snapshotWork,
        SpscAtomicArrayQueue<SnapshotWriterTask.Result> snapshotResults,
        Runnable wakeSnapshotWriter,
        SpscAtomicArrayQueue<LogReadTask> fetched) {}
