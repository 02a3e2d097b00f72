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
 * The background worker that compacts the shared journal in rounds. A round moves committed entries to their groups'
 * files, one batch per iteration, and then writes a summary of the rest. Released files are deleted immediately,
 * because a round itself needs disk space. This worker also runs the journal's own housekeeping.
 */
final class SharedHousekeeping implements Agent {
    /**
     * The phase of the current round. The storage thread advances from IDLE and WRITTEN, and this worker from the other
     * phases.
     */
    enum Phase {
        IDLE,
        FILING,
        WRITTEN,
        RECORDED
    }

    private static final Logger LOG = LoggerFactory.getLogger(SharedHousekeeping.class);
    private static final long RETRY_NANOS = 1_000_000_000;

    /** The interval for polling the free space, the journal's last sync, and the journal's failure. */
    private static final long POLL_NANOS = 100_000_000;

    private final Agent journalWork;
    private final Journal journal;
    private final SnapshotStore summaries;
    private final EntryFiles files;
    private final Filing filing;
    private final SharedLogOptions options;

    private volatile Phase phase = Phase.IDLE;

    /** The journal index of the current round, which also identifies it. Changes only in the phase IDLE. */
    private volatile long round;

    private volatile Runnable wakeUp = () -> {};

    /** The groups that may have unused files, by key. */
    private final ConcurrentSkipListMap<Long, GroupLog> untidy = new ConcurrentSkipListMap<>();

    private boolean retrying;
    private long retryNanos;
    private boolean closed;

    SharedHousekeeping(
            Agent journalWork,
            Journal journal,
            SnapshotStore summaries,
            EntryFiles files,
            Filing filing,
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
     * Starts a housekeeping round. The journal must be durable up to {@code index}, and the groups must reflect exactly
     * those records.
     */
    void begin(long index) {
        round = index;
        phase = Phase.FILING;
        wakeUp.run();
    }

    /** Notes that the journal has durably recorded this round's summary. */
    void recorded() {
        phase = Phase.RECORDED;
        wakeUp.run();
    }

    /** Schedules the deletion of a group's released files, or of all its files if it has been durably dropped. */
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
            // Fail the journal: the round may have lost the copy of a group's log, and its summary would then omit that
            // group.
            journal.abort();
            throw e;
        }
    }

    private int turn(long nowNanos) {
        // Read the phase first. A round seen here started after its dropped groups were added to untidy.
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
        try (SnapshotStore.Sink sink = summaries.create(options.journal().group(), Summary.metadata(round))) {
            Summary.write(sink.data(), filing.images());
            sink.commit();
        }
        filing.endRound();
        phase = Phase.WRITTEN;
    }

    private void finish() {
        try {
            summaries.purge(options.journal().group(), Summary.metadata(round).id(), 1);
        } catch (StorageException e) {
            LOG.warn("cannot delete old summaries; the next round tries again: {}", e.getMessage());
        }
        phase = Phase.IDLE;
    }

    /** Deletes a group's unused entry files, or its directory if it was dropped. */
    static void deleteUnused(EntryFiles files, GroupLog group) {
        List<EntryFile> needed = group.neededFiles();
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
