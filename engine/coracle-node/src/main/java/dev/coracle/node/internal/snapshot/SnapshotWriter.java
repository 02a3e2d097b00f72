package dev.coracle.node.internal.snapshot;

import dev.coracle.node.Clock;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StateMachine;
import dev.coracle.node.StorageException;
import dev.coracle.node.StorageObserver;
import dev.coracle.node.internal.base.ApplicationCodeWorker;
import dev.coracle.node.internal.base.NodeLifecycle;
import dev.coracle.node.internal.base.NodeLogging;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.work.CapturedSnapshotState;
import dev.coracle.node.internal.work.SnapshotWriterTask;
import dev.coracle.node.storage.SnapshotAbortedException;
import dev.coracle.node.text.LogText;
import dev.coracle.raft.Check;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.atomic.AtomicLong;
import org.jctools.queues.atomic.SpscAtomicArrayQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The worker that does the slow operations on the snapshot store. It writes new snapshots, checks that stored ones are
 * readable, and deletes unneeded ones.
 */
public final class SnapshotWriter extends ApplicationCodeWorker {
    private static final Logger LOGGER = LoggerFactory.getLogger(NodeLogging.NAME);

    private final long group;
    private final int kept;
    private final SnapshotStore store;
    private final StorageObserver observer;
    private final Clock clock;
    private final SpscAtomicArrayQueue<SnapshotWriterTask> work;
    private final SpscAtomicArrayQueue<SnapshotWriterTask.Result> finished;
    private final Runnable wakeLoop;

    /**
     * The value that {@code bytesWhileInApplication} returns: the number of snapshot bytes written so far, or -1 while
     * the state machine's snapshot code is not running. The field is accessed in opaque mode rather than volatile mode,
     * because it changes on every write.
     */
    private final AtomicLong applicationBytes = new AtomicLong(-1);

    public SnapshotWriter(
            NodeSettings settings,
            SnapshotStore store,
            SpscAtomicArrayQueue<SnapshotWriterTask> work,
            SpscAtomicArrayQueue<SnapshotWriterTask.Result> finished,
            NodeLifecycle lifecycle,
            Runnable wakeLoop) {
        super("snapshot", lifecycle);
        this.group = settings.group;
        this.kept = settings.keptSnapshots;
        this.store = store;
        this.observer = settings.storageObserver;
        this.clock = settings.storageClock;
        this.work = work;
        this.finished = finished;
        this.wakeLoop = wakeLoop;
    }

    /**
     * Returns the next task without removing it, or null if there is none. Only the thread that runs this worker may
     * call this.
     */
    public @Nullable SnapshotWriterTask peek() {
        return work.peek();
    }

    /**
     * Returns the progress of the state machine's {@code writeTo} method, as the number of snapshot bytes that it has
     * written. Returns -1 if the application's code is not running, because no snapshot is being written or because
     * {@code writeTo} is waiting for the disk. Any thread may call this.
     */
    public long bytesWhileInApplication() {
        return applicationBytes.getOpaque();
    }

    @Override
    protected int turn(long nowNanos) throws StorageException {
        SnapshotWriterTask next = work.poll();
        if (next == null) {
            return 0;
        }
        if (next instanceof SnapshotWriterTask.Write write) {
            CapturedSnapshotState pinned = write.pinned();
            if (pinned.claim()) {
                report(write(pinned));
            }
        } else if (next instanceof SnapshotWriterTask.Verify verify) {
            report(new SnapshotWriterTask.Verified(verify.snapshot(), isReadable(verify.snapshot())));
        } else if (next instanceof SnapshotWriterTask.Clean clean) {
            report(clean(clean));
        }
        return 1;
    }

    private synchronized SnapshotWriterTask.Cleaned clean(SnapshotWriterTask.Clean work) throws StorageException {
        requireNotAbandoned();
        for (EntryId id : work.unrecorded()) {
            LOGGER.info("the snapshot at {} was not installed, and is deleted", id.index());
            store.delete(group, id);
        }
        if (work.newest() != null) {
            long begin = clock.nanoTime();
            store.purge(group, work.newest(), kept);
            observer.onSnapshotsPurged(clock.nanoTime() - begin);
        }
        return new SnapshotWriterTask.Cleaned(
                work.wanted() != null && store.list(group).contains(work.wanted()));
    }

    private void report(SnapshotWriterTask.Result result) {
        Check.that(finished.offer(result), "two snapshots were under way");
        wakeLoop.run();
    }

    private boolean isReadable(SnapshotMetadata snapshot) {
        try (SnapshotStore.Source source = store.open(group, snapshot.id())) {
            source.data().transferTo(OutputStream.nullOutputStream());
            return true;
        } catch (StorageException | IOException e) {
            LOGGER.warn(
                    "the snapshot at {} cannot be read, so a new one is taken: {}", snapshot.index(), e.getMessage());
            return false;
        }
    }

    /**
     * Writes a snapshot. An {@link IOException}, from a full disk for example, fails only this snapshot and does not
     * stop the node. The log still has all entries, and the next attempt starts a new file.
     */
    private SnapshotWriterTask.Written write(CapturedSnapshotState pinned) throws StorageException {
        long begin = clock.nanoTime();
        CountedOutput out = null;
        boolean failed = true;
        boolean aborted = false;
        try (StateMachine.PinnedSnapshot state = pinned.state;
                SnapshotStore.Sink sink = store.create(group, pinned.metadata)) {
            out = new CountedOutput(sink.data());
            applicationBytes.setOpaque(0);
            try {
                state.writeTo(out);
            } finally {
                applicationBytes.setOpaque(-1);
            }
            // Clear an interrupt flag that the state machine may have set, since it could close the store's files.
            Thread.interrupted();
            out.flush();
            synchronized (this) {
                requireNotAbandoned();
                sink.commit();
            }
            failed = false;
            return new SnapshotWriterTask.Written(pinned.metadata, out.bytes + state.copiedBytes(), null);
        } catch (IOException e) {
            aborted = e instanceof SnapshotAbortedException || isAbandoned();
            if (aborted) {
                LOGGER.info("the snapshot at {} was aborted", pinned.metadata.index());
            } else {
                LOGGER.error("the snapshot at {} could not be written", pinned.metadata.index(), LogText.loggable(e));
            }
            return new SnapshotWriterTask.Written(
                    pinned.metadata, 0, LogText.oneLine(e.getMessage() == null ? e.toString() : e.getMessage()));
        } finally {
            if (!aborted) {
                observer.onSnapshotWritten(clock.nanoTime() - begin, out == null ? 0 : out.bytes, failed);
            }
        }
    }

    /**
     * The stream to which the state machine writes a snapshot. It counts the bytes. If the node was closed without
     * waiting for the snapshot, further writes fail.
     */
    private final class CountedOutput extends FilterOutputStream {
        private long bytes;

        CountedOutput(OutputStream out) {
            super(out);
        }

        @Override
        public void write(int value) throws IOException {
            requireNotAbandoned();
            applicationBytes.setOpaque(-1);
            out.write(value);
            bytes++;
            applicationBytes.setOpaque(bytes);
        }

        @Override
        public void write(byte[] source, int offset, int length) throws IOException {
            requireNotAbandoned();
            applicationBytes.setOpaque(-1);
            out.write(source, offset, length);
            bytes += length;
            applicationBytes.setOpaque(bytes);
        }
    }

    @Override
    protected int afterStop() {
        SnapshotWriterTask next = work.poll();
        while (next != null) {
            if (next instanceof SnapshotWriterTask.Write write) {
                write.pinned().drop();
            }
            next = work.poll();
        }
        return 0;
    }
}
