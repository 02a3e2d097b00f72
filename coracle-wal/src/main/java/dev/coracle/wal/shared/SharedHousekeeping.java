package dev.coracle.wal.shared;

import dev.coracle.node.Agent;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the journal, in rounds. A round moves committed entries to their groups' files, one group a turn, and writes
 * the summary. Released files are deleted at once, since a round needs space itself. This worker also does the
 * journal's own housekeeping.
 */
final class SharedHousekeeping implements Agent {
    /** Where the round is. The storage thread ends IDLE and WRITTEN, and this worker ends the others. */
    enum Phase {
        IDLE,
        FILING,
        WRITTEN,
        RECORDED
    }

    private static final Logger LOG = LoggerFactory.getLogger(SharedHousekeeping.class);
    private static final long RETRY_NANOS = 1_000_000_000;

    /** Free space, the journal's last sync and its failure are polled. */
    private static final long POLL_NANOS = 100_000_000;

    private final Agent journalWork;
    private final Journal journal;
    private final SnapshotStore summaries;
    private final EntryFiles files;
    private final Map<Long, GroupLog> groups;
    private final SharedLogOptions options;

    private volatile Phase phase = Phase.IDLE;

    /** The journal index of the current round, which also identifies it. Changes only in the phase IDLE. */
    private volatile long round;

    private volatile Runnable wakeUp = () -> {};

    /** The last round whose groups were put into {@link #waiting}. */
    private long listedRound;

    private final ArrayDeque<GroupLog> waiting = new ArrayDeque<>();

    /** The image of the first waiting group, if it was taken in a turn that must be repeated. */
    private @Nullable GroupImage current;

    private final List<GroupImage> images = new ArrayList<>();

    /** The groups that may have unused files, by key. */
    private final ConcurrentSkipListMap<Long, GroupLog> untidy = new ConcurrentSkipListMap<>();

    /** The keys whose files could not be written the last time. */
    private final Set<Long> unwritable = new HashSet<>();

    /** How often a group's entries were moved to its files. */
    private final AtomicLong filedGroups = new AtomicLong();

    private boolean retrying;
    private long retryNanos;
    private boolean closed;

    SharedHousekeeping(
            Agent journalWork,
            Journal journal,
            SnapshotStore summaries,
            EntryFiles files,
            Map<Long, GroupLog> groups,
            SharedLogOptions options) {
        this.journalWork = journalWork;
        this.journal = journal;
        this.summaries = summaries;
        this.files = files;
        this.groups = groups;
        this.options = options;
    }

    Phase phase() {
        return phase;
    }

    long round() {
        return round;
    }

    long filedGroups() {
        return filedGroups.get();
    }

    /** Begins a round. The journal is durable up to {@code index}, and the groups hold exactly its records. */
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

    /** Has the files deleted that a group has released, or all of them if its drop is durable. */
    void tidy(GroupLog group) {
        untidy.put(group.key(), group);
        wakeUp.run();
    }

    /** Waits for the current turn, and prevents further ones. */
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

    /** Throws an {@link IllegalStateException}, caused by the {@link StorageException}, once the journal has failed. */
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
            // The round may have lost a group's image, and its summary would then forget the group.
            journal.abort();
            throw e;
        }
    }

    private int turn(long nowNanos) {
        // Read first: a round that is seen here began after its dropped groups were put into untidy.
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
        if (listedRound != round) {
            listedRound = round;
            waiting.addAll(new TreeMap<>(groups).values());
        }
        while (!waiting.isEmpty()) {
            GroupLog group = waiting.getFirst();
            GroupImage image = current == null ? group.takeImage(round) : current;
            if (image != null) {
                image = image.releasedUpTo(group.baseIndex());
            }
            current = image;
            boolean wrote = image != null && file(group, image);
            if (image != null) {
                images.add(image);
            } else if (group.wasDroppedBefore(round)) {
                groups.remove(group.key());
            }
            current = null;
            waiting.removeFirst();
            if (wrote) {
                return;
            }
        }
        try (SnapshotStore.Sink sink = summaries.create(options.journal().group(), Summary.metadata(round))) {
            Summary.write(sink.data(), images);
            sink.commit();
        }
        images.clear();
        phase = Phase.WRITTEN;
    }

    /**
     * Moves a group's committed entries to its files, and tells whether it used the disk. If that fails, the entries
     * stay in the summary. The group fails if it happens again in the next round.
     *
     * @throws IOException if the disk is full, which is no fault of the group
     */
    private boolean file(GroupLog group, GroupImage image) throws IOException {
        EntryChain chain = image.chain();
        List<Entry> committed = chain.tailUpTo(image.state().commit());
        long bytes = 0;
        for (Entry entry : committed) {
            bytes += FieldWriter.sizeOf(entry) + EntryFiles.RECORD_HEAD_BYTES;
        }
        if (bytes < options.minFilingBytes() || group.failure() != null) {
            return false;
        }
        if (!files.hasRoomFor(bytes)) {
            throw new IOException("the disk has no room for " + bytes + " bytes of entries");
        }
        try {
            List<EntryFile> written = files.append(group.key(), chain.files(), chain.baseIndex(), committed);
            chain.adopt(written);
            group.adopt(written);
            unwritable.remove(group.key());
            filedGroups.incrementAndGet();
        } catch (GroupStorageException e) {
            if (!files.hasRoomFor(bytes + options.fileBytes())) {
                throw new IOException("the disk is full: " + e.getCause(), e);
            }
            if (unwritable.add(group.key())) {
                LOG.warn(
                        "cannot write to {}; the next round tries again: {}",
                        files.directoryOf(group.key()),
                        String.valueOf(e.getCause()));
            } else {
                LOG.error("{}", e.getMessage());
                group.setFailure(e);
            }
        }
        return true;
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
