package dev.coracle.node.internal.work;

import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;

/**
 * The queues between the event loop and its background workers, and the callbacks that wake those workers.
 *
 * @param releasableIndex the index up to which the storage writer may delete log entries
 */
public record Channels(
        SpscAtomicArrayQueue<WriteWork> writes,
        SpscAtomicArrayQueue<WriteWork> written,
        AtomicLong releasableIndex,
        Runnable wakeStorage,
        SpscAtomicArrayQueue<ApplyWork> applyWork,
        SpscAtomicArrayQueue<ApplyWork> applied,
        Runnable wakeApplier,
        SpscAtomicArrayQueue<SnapshotWork> snapshotWork,
        SpscAtomicArrayQueue<SnapshotWork.Result> snapshotResults,
        Runnable wakeSnapshotWriter,
        SpscAtomicArrayQueue<FetchWork> fetched) {}
