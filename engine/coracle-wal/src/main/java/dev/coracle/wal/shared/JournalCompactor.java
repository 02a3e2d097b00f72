package dev.coracle.wal.shared;

import dev.coracle.node.Agent;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background worker that compacts the journal that all Raft groups share. Each compaction, called a round, moves
 * the groups' committed entries to their own files, and then writes the remaining state as a snapshot of the journal.
 *
 * <p>The worker also deletes obsolete entry files. It does so without waiting for a round, because a round needs free
 * disk space. In addition, it runs the background work of the journal's write-ahead log.
 */
final class JournalCompactor implements Agent {
    /**
     * The phase of the current journal compaction. The storage thread makes the transitions out of IDLE and WRITTEN,
     * and the background worker makes all others.
     */
    enum Phase {
        IDLE,
        FILING,
        WRITTEN,
        RECORDED
    }

    private static final Logger LOG = LoggerFactory.getLogger(JournalCompactor.class);
    private static final long RETRY_NANOS = 1_000_000_000;

    /**
     * The interval at which this worker checks the free disk space, the position of the journal's last sync, and
     * whether the journal has failed.
     */
    private static final long POLL_NANOS = 100_000_000;

    private final Agent journalWork;
    private final SharedJournal journal;
    private final SnapshotStore summaries;
    private final EntryFileStore files;
    private final CommittedEntryArchiver filing;
    private final SharedLogOptions options;

    private volatile Phase phase = Phase.IDLE;

    /**
     * The last journal index that the current compaction covers. It also identifies that compaction. It changes only
     * while no compaction is running (the phase IDLE).
     */
    private volatile long round;

    private volatile Runnable wakeUp = () -> {};

    /** The Raft groups that may have obsolete files to delete, by group key. */
    private final ConcurrentSkipListMap<Long, GroupLog> untidy = new ConcurrentSkipListMap<>();

    private boolean retrying;
    private long retryNanos;
    private boolean closed;

    JournalCompactor(
            Agent journalWork,
            SharedJournal journal,
            SnapshotStore summaries,
            EntryFileStore files,
            CommittedEntryArchiver filing,
            SharedLogOptions options) {
        this.journalWork = journalWork;
        this.journal = journal;
        this.summaries = summaries;
        this.files = files;
        this.filing = filing;
        this.options = options;
    }

    Phase phase() {
        return phase;
    }

    long round() {
        return round;
    }

    long filedGroups() {
        return filing.filedGroups();
    }

    /**
     * Starts compacting the shared journal up to {@code index}. The journal must be durable up to that index. Each
     * group's in-memory log must reflect all journal records up to that index, and no later ones.
     */
    void begin(long index) {
        round = index;
        phase = Phase.FILING;
        wakeUp.run();
    }

    /**
     * Tells this worker that the snapshot from its current compaction is now durably recorded in the shared journal.
     */
    void recorded() {
        phase = Phase.RECORDED;
        wakeUp.run();
    }

    /**
     * Schedules the deletion of the log entry files that a group no longer needs. If the group itself has been durably
     * deleted, all of its files are deleted.
     */
    void tidy(GroupLog group) {
        untidy.put(group.key(), group);
        wakeUp.run();
    }

    /** Stops this worker, waiting for the current iteration to finish. */
    synchronized void close() {
        closed = true;
    }

    @Override
    public String name() {
        return "shared-log-housekeeping";
    }

    @Override
    public void onWork(Runnable callback) {
        wakeUp = callback;
        journalWork.onWork(callback);
    }

    @Override
    public long restNanos(long nowNanos) {
        return POLL_NANOS;
    }

    /**
     * Runs one iteration. Once the journal has failed, it throws an {@link IllegalStateException} caused by the
     * {@link StorageException}.
     */
    @Override
    public synchronized int doWork(long nowNanos) {
        if (closed) {
            return 0;
        }
        try {
            journal.requireUsable();
        } catch (StorageException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
        try {
            return turn(nowNanos);
        } catch (RuntimeException | Error e) {
            // Mark the whole journal as failed. The error may have occurred while a group's log was being copied for
            // compaction, and the journal's next snapshot would then omit that group.
            journal.abort();
            throw e;
        }
    }

    private int turn(long nowNanos) {
        // Read the compaction phase before deleting unused files. If a compaction is running, the loop below then sees
        // every group that was dropped before it began, and deletes their files before the compaction continues.
        Phase now = phase;
        int work = journalWork.doWork(nowNanos);
        for (Map.Entry<Long, GroupLog> next = untidy.pollFirstEntry(); next != null; next = untidy.pollFirstEntry()) {
            deleteUnused(files, next.getValue());
            work++;
        }
        if (retrying && nowNanos - retryNanos < 0) {
            return work;
        }
        retrying = false;
        try {
            if (now == Phase.FILING) {
                fileOrSummarize();
                work++;
            } else if (now == Phase.RECORDED) {
                finish();
                work++;
            }
        } catch (IOException | StorageException e) {
            LOG.warn("cannot summarize the shared log, trying again in a second: {}", e.toString());
            retrying = true;
            retryNanos = nowNanos + RETRY_NANOS;
        }
        return work;
    }

    private void fileOrSummarize() throws IOException, StorageException {
        if (filing.fileBatch(round)) {
            return;
        }
        try (SnapshotStore.Sink sink =
                summaries.create(options.journal().group(), JournalSnapshotCodec.metadata(round))) {
            JournalSnapshotCodec.write(sink.data(), filing.images());
            sink.commit();
        }
        filing.endRound();
        phase = Phase.WRITTEN;
    }

    private void finish() {
        try {
            summaries.purge(
                    options.journal().group(),
                    JournalSnapshotCodec.metadata(round).id(),
                    1);
        } catch (StorageException e) {
            LOG.warn("cannot delete old summaries; the next round tries again: {}", e.getMessage());
        }
        phase = Phase.IDLE;
    }

    /** Deletes a group's unused entry files, or its directory if it was dropped. */
    static void deleteUnused(EntryFileStore files, GroupLog group) {
        List<EntryFileMetadata> needed = group.neededFiles();
        try {
            if (group.isDropDurable()) {
                files.deleteGroup(group.key());
            } else if (needed != null) {
                files.deleteExcept(group.key(), needed);
            }
        } catch (IOException e) {
            LOG.warn("cannot delete unused files in {}: {}", files.directoryOf(group.key()), e.toString());
        }
    }
}
