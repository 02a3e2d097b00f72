package dev.coracle.node.internal.pool;

import dev.coracle.node.Agent;
import dev.coracle.node.Clock;
import dev.coracle.node.LogStore;
import dev.coracle.node.internal.pool.WorkerScheduler.Handle;
import dev.coracle.node.internal.storage.StorageWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements group commit for the nodes that share one log. In each round, every node's storage writer appends its
 * pending batch. The log is then synced once, and only afterward are the batches reported as durable.
 */
public final class GroupCommitCoordinator {
    /**
     * The delay before a write is retried if the log was full. Polling is needed, because nothing signals that disk
     * space has become available.
     */
    private static final long RETRY_NANOS = 20_000_000;

    private final LogStore log;
    private final SingleThreadWorkerScheduler loops;
    private final SingleThreadWorkerScheduler rounds;
    private final Consumer<Throwable> onError;

    /**
     * The writers that have appended a batch and are waiting for the shared sync. This field and {@code failure} are
     * accessed only by the thread that runs the writers.
     */
    private final List<Writer> appended = new ArrayList<>();

    /**
     * The exception from a failed sync, or null. After a failed sync, no write is ever reported as durable, because
     * data may have been lost even if a later sync succeeds.
     */
    private @Nullable Throwable failure;

    /**
     * Creates an instance without writers.
     *
     * @param loops runs the event loops of the writers' nodes
     * @param onError called once if a sync fails
     */
    public GroupCommitCoordinator(
            LogStore log, SingleThreadWorkerScheduler loops, Clock clock, Consumer<Throwable> onError) {
        this.log = log;
        this.loops = loops;
        this.onError = onError;
        rounds = new SingleThreadWorkerScheduler("storage", clock, false, this::syncAndFinish, onError);
        rounds.dispatchLaterIf(loops::isBeforeAction);
    }

    /** Returns the worker that runs every node's storage writer, and then syncs the shared log. */
    public SingleThreadWorkerScheduler agent() {
        return rounds;
    }

    /** Adds the writer of the node whose event loop is {@code loop}. */
    public Handle add(StorageWriter writer, Handle loop, Consumer<Throwable> onWriterError) {
        return rounds.add(new Writer(writer, loop), WorkerScheduler.FOREVER_NANOS, onWriterError);
    }

    private void syncAndFinish() {
        if (appended.isEmpty()) {
            return;
        }
        sync();
        // Avoid allocating an iterator, because the heap may be full.
        for (int i = 0; i < appended.size(); i++) {
            Writer each = appended.get(i);
            each.writer.finishBatch(failure);
            loops.queue(each.loop);
        }
        appended.clear();
        loops.help();
    }

    private void sync() {
        boolean commit = false;
        boolean wanted = false;
        for (int i = 0; i < appended.size(); i++) {
            commit |= appended.get(i).writer.needsCommitSync();
            wanted |= appended.get(i).writer.needsSync();
        }
        try {
            if (failure == null && commit) {
                log.syncCommit();
            } else if (failure == null && wanted) {
                log.sync();
            }
        } catch (Throwable cause) {
            failure = cause;
            WorkerScheduler.report(onError, cause);
        }
    }

    /**
     * Runs one node's storage writer to append its pending writes. They are synced and reported as done after all other
     * nodes have appended theirs.
     */
    private final class Writer implements Agent {
        private final StorageWriter writer;
        private final Handle loop;

        Writer(StorageWriter writer, Handle loop) {
            this.writer = writer;
            this.loop = loop;
        }

        /**
         * Appends at most one batch of writes. Always returns 0, so that this method is not called again before the
         * shared log is synced. The storage writer wakes itself if it has more to write.
         */
        @Override
        public int doWork(long nowNanos) {
            if (writer.maybeAppendBatch()) {
                appended.add(this);
            }
            return 0;
        }

        @Override
        public long restNanos(long nowNanos) {
            return writer.waitsForRoom() ? RETRY_NANOS - Math.floorMod(nowNanos, RETRY_NANOS) : Long.MAX_VALUE;
        }

        @Override
        public String name() {
            return writer.name();
        }

        @Override
        public void onWork(Runnable wakeUp) {
            writer.onWork(wakeUp);
        }
    }
}
