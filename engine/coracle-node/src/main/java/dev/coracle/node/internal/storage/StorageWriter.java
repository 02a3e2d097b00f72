package dev.coracle.node.internal.storage;

import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.node.internal.base.AbstractNodeWorker;
import dev.coracle.node.internal.base.NodeLifecycle;
import dev.coracle.node.internal.base.NodeSettings;
import dev.coracle.node.internal.work.LogWriteTask;
import dev.coracle.raft.Check;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.Entry;
import dev.coracle.raft.HardState;
import dev.coracle.raft.Message;
import dev.coracle.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The worker that writes to the log. It appends all queued writes and then syncs once for the whole batch. Writes that
 * arrive during a sync form the next batch; the writer never waits for more.
 *
 * <p>Nodes that share a log also share the sync. Their host calls {@link #maybeAppendBatch} and {@link #finishBatch} instead
 * of {@link #doWork}, and syncs in between.
 */
public final class StorageWriter extends AbstractNodeWorker {
    /** An upper bound for the overhead of storing one entry in the log, in bytes. */
    private static final int RECORD_BYTES = 32;

    /**
     * An upper bound for the bytes that a hard state and a snapshot's metadata take in the log, not counting the
     * snapshot's member ids.
     */
    private static final int STATE_BYTES = 512;

    /** An upper bound for the size of one member id in a snapshot record. */
    private static final int ID_BYTES = 11;

    private final long group;
    private final long maxBatchBytes;
    private final LogStore log;
    private final Queue<LogWriteTask> work;
    private final Queue<LogWriteTask> finished;

    /**
     * The index up to which log entries may be deleted. It bypasses the write queue, because that queue is blocked when
     * the disk is full, and entries must be deleted to unblock it.
     */
    private final AtomicLong releasableIndex;

    private long released;
    private final Runnable wakeLoop;

    private final List<LogWriteTask> batch = new ArrayList<>();
    /** The size of the entries written since the last sync. */
    private long unsyncedBytes;
    /** Whether anything was written since the last sync. */
    private boolean dirty;

    // Whether the current batch needs LogStore.sync, or LogStore.syncCommit, before it is reported as written.
    private boolean mustSync;
    private boolean mustSyncCommit;

    /** Whether the next write is waiting because the log is out of disk space. */
    private boolean waitsForRoom;

    public StorageWriter(
            NodeSettings settings,
            LogStore log,
            Queue<LogWriteTask> work,
            Queue<LogWriteTask> finished,
            AtomicLong releasableIndex,
            NodeLifecycle lifecycle,
            Runnable wakeLoop) {
        super("storage", lifecycle);
        this.group = settings.group;
        this.maxBatchBytes = settings.maxBatchBytes;
        this.log = log;
        this.work = work;
        this.finished = finished;
        this.releasableIndex = releasableIndex;
        this.wakeLoop = wakeLoop;
    }

    @Override
    protected int turn(long nowNanos) throws StorageException {
        if (!append()) {
            return 0;
        }
        if (mustSyncCommit) {
            log.syncCommit();
            synced();
        } else if (mustSync) {
            sync();
        }
        int count = finish();
        wakeLoop.run();
        return count;
    }

    /**
     * Appends the queued writes to the log without syncing, and returns true if there were any. In that case the caller
     * must sync if necessary, and then call {@link #finishBatch}. A storage failure stops the node.
     */
    public boolean maybeAppendBatch() {
        waitsForRoom = false;
        try {
            return !lifecycle.hasStopped() && append();
        } catch (Throwable cause) {
            lifecycle.fail(cause);
            wakeLoop.run();
            return false;
        }
    }

    /** Tells whether the appended batch needs {@link LogStore#sync}. */
    public boolean needsSync() {
        return mustSync && dirty;
    }

    /** Tells whether the appended writes need {@link LogStore#syncCommit}, which also syncs the commit index. */
    public boolean needsCommitSync() {
        return mustSyncCommit;
    }

    /** Returns whether the next log write is waiting for free disk space, and must be retried later. */
    public boolean waitsForRoom() {
        return waitsForRoom;
    }

    /**
     * Reports the appended batch of writes to the event loop as finished. The caller must sync the log beforehand if
     * necessary, and wake the event loop afterward.
     *
     * @param syncFailure the exception from the sync, or null if it succeeded. If it is not null, the node is stopped
     *     and the batch is not reported
     */
    public void finishBatch(@Nullable Throwable syncFailure) {
        if (syncFailure != null) {
            lifecycle.fail(syncFailure);
            return;
        }
        try {
            if (mustSync || mustSyncCommit) {
                synced();
            }
            finish();
            if (!waitsForRoom && !work.isEmpty()) {
                wake();
            }
        } catch (Throwable cause) {
            lifecycle.fail(cause);
        }
    }

    /** Appends the next batch of queued writes to the log, and returns false if nothing was appended. */
    private boolean append() throws StorageException {
        long upTo = releasableIndex.get();
        if (upTo > released) {
            log.release(group, upTo);
            released = upTo;
        }
        mustSync = false;
        mustSyncCommit = false;
        long bytes = 0;
        while (bytes < maxBatchBytes) {
            LogWriteTask next = work.peek();
            waitsForRoom = next != null && !log.makeRoom(group, maxBytes(next));
            if (next == null || waitsForRoom) {
                // If the disk is full, the write stays in the queue, and is tried again later.
                break;
            }
            work.poll();
            if (next instanceof LogWriteTask.Append append) {
                Message.StorageAppend message = append.message();
                write(message);
                bytes += size(message.entries());
                // Sync only if this write contains a snapshot, or if messages such as acknowledgements are waiting for
                // it to become durable (thesis §10.2.1).
                mustSync |=
                        !message.responses().isEmpty() || !message.snapshot().isEmpty();
            } else if (next instanceof LogWriteTask.Record record) {
                if (!record.state().isEmpty()) {
                    log.append(group, record.state(), List.of());
                }
                log.appendSnapshot(group, record.snapshot());
                dirty = true;
                mustSync = true;
            } else if (next instanceof LogWriteTask.Commit commit) {
                log.append(group, commit.state(), List.of());
                mustSyncCommit = true;
            }
            batch.add(next);
        }
        return !batch.isEmpty();
    }

    /** Passes the batch back to the event loop, and returns its size. */
    private int finish() throws StorageException {
        for (LogWriteTask done : batch) {
            release(done);
            Check.that(finished.offer(done), "more writes came back than were handed out");
        }
        int count = batch.size();
        batch.clear();
        return count;
    }

    private void write(Message.StorageAppend message) throws StorageException {
        // Write the snapshot first, so that recovery never finds a hard state that commits a missing snapshot.
        if (!message.snapshot().isEmpty()) {
            log.appendSnapshot(group, message.snapshot().metadata());
            dirty = true;
        }
        List<Entry> entries = message.entries();
        HardState hardState = message.hardState();
        if (entries.isEmpty() && hardState.isEmpty()) {
            return;
        }
        // Never write more than maxBatchBytes between two syncs. Recovery relies on that limit to tell a torn write
        // from corruption.
        int from = 0;
        for (int i = 0; i < entries.size(); i++) {
            long size = (long) entries.get(i).encodedSize() + RECORD_BYTES;
            if (unsyncedBytes > 0 && unsyncedBytes + size > maxBatchBytes) {
                if (i > from) {
                    log.append(group, HardState.EMPTY, entries.subList(from, i));
                    from = i;
                }
                dirty = true;
                sync();
            }
            unsyncedBytes += size;
        }
        log.append(group, hardState, entries.subList(from, entries.size()));
        dirty = true;
    }

    /** Syncs the log, unless nothing was written since the last sync. */
    private void sync() throws StorageException {
        if (dirty) {
            log.sync();
            synced();
        }
    }

    private void synced() {
        dirty = false;
        unsyncedBytes = 0;
    }

    /**
     * If a finished write installed a snapshot from the leader, lets the log store delete the entries that the snapshot
     * replaced. For snapshots that this node takes itself, the event loop decides what to delete.
     */
    private void release(LogWriteTask done) throws StorageException {
        if (done instanceof LogWriteTask.Append append
                && !append.message().snapshot().isEmpty()) {
            log.release(group, append.message().snapshot().index());
        }
    }

    /** Returns an upper bound for the bytes that a write adds to the log. */
    private static long maxBytes(LogWriteTask next) {
        if (next instanceof LogWriteTask.Append append) {
            Message.StorageAppend message = append.message();
            return STATE_BYTES
                    + size(message.entries())
                    + maxBytes(message.snapshot().metadata());
        }
        return STATE_BYTES + (next instanceof LogWriteTask.Record record ? maxBytes(record.snapshot()) : 0);
    }

    private static long maxBytes(SnapshotMetadata snapshot) {
        ConfState members = snapshot.confState();
        return (long) ID_BYTES
                * (members.voters().size()
                        + members.learners().size()
                        + members.votersOutgoing().size()
                        + members.learnersNext().size());
    }

    private static long size(List<Entry> entries) {
        long size = 0;
        for (int i = 0; i < entries.size(); i++) {
            size += entries.get(i).encodedSize() + RECORD_BYTES;
        }
        return size;
    }
}
