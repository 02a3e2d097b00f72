package dev.coracle.node.internal.work;

import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;

/**
 * The queues between the event loop and its background workers, and the callbacks that wake those workers.
 *
 * @param releasableIndex the index up to which the storage writer may delete log entries
 */
public record Channels(
        Queue<WriteWork> writes,
        Queue<WriteWork> written,
        AtomicLong releasableIndex,
        Runnable wakeStorage,
        Queue<ApplyWork> applyWork,
        Queue<ApplyWork> applied,
        Runnable wakeApplier,
        SpscAtomicArrayQueue<SnapshotWork> snapshotWork,
        SpscAtomicArrayQueue<SnapshotWork.Result> snapshotResults,
        Runnable wakeSnapshotWriter,
        SpscAtomicArrayQueue<FetchWork> fetched) {}
