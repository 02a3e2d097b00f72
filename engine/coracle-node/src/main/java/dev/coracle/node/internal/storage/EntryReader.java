package dev.coracle.node.internal.storage;

import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.internal.base.AbstractNodeWorker;
import dev.coracle.node.internal.base.NodeLifecycle;
import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.work.LogReadTask;
import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import java.util.List;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The worker that reads log entries from disk when they are no longer cached, so that the event loop does not block on
 * the read.
 */
public final class EntryReader extends AbstractNodeWorker {
    private static final Logger LOG = LoggerFactory.getLogger(NodeLogging.NAME);

    private final NodeSettings settings;
    private final LogStore log;
    private final SpscAtomicArrayQueue<LogReadTask> work;
    private final SpscAtomicArrayQueue<LogReadTask> finished;
    private final Runnable wakeLoop;

    public EntryReader(
            NodeSettings settings,
            LogStore log,
            SpscAtomicArrayQueue<LogReadTask> work,
            SpscAtomicArrayQueue<LogReadTask> finished,
            NodeLifecycle lifecycle,
            Runnable wakeLoop) {
        super("reader", lifecycle);
        this.settings = settings;
        this.log = log;
        this.work = work;
        this.finished = finished;
        this.wakeLoop = wakeLoop;
    }

    @Override
    protected int turn(long nowNanos) throws StorageException {
        LogReadTask next = work.poll();
        if (next == null) {
            return 0;
        }
        try {
            next.entries = read(settings, log, next.low, next.high, next.maxSize);
        } catch (StorageException e) {
            if (e.isTemporary()) {
                next.temporaryFailure = String.valueOf(e.getMessage());
            } else if (next.optional) {
                LOG.warn(
                        "{}the entries from {} on cannot be read, so the snapshot is sent: {}",
                        settings.logPrefix,
                        next.low,
                        e.getMessage());
            } else {
                throw e;
            }
        }
        Check.that(finished.offer(next), "more reads came back than were handed out");
        wakeLoop.run();
        return 1;
    }

    /** Reads entries with {@link LogStore#read}, and reports the read to the storage observer. */
    static List<Entry> read(NodeSettings settings, LogStore log, long low, long high, long maxSize)
            throws StorageException {
        long begin = settings.storageClock.nanoTime();
        List<Entry> entries = log.read(settings.group, low, high, maxSize);
        long nanos = settings.storageClock.nanoTime() - begin;
        long bytes = 0;
        for (int i = 0; i < entries.size(); i++) {
            bytes += entries.get(i).encodedSize();
        }
        settings.storageObserver.onRead(nanos, bytes, entries.size());
        return entries;
    }
}
