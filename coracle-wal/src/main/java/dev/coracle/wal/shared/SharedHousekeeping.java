package dev.coracle.wal.shared;

import dev.coracle.node.Agent;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the journal, in rounds. A round moves committed entries to their groups' files, one group a turn, and writes
 * the summary. When the storage thread has recorded that, it deletes the files that the summary no longer names. This
 * worker also does the journal's own housekeeping.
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

    private final Agent journalWork;
    private final SnapshotStore summaries;
    private final EntryFiles files;
    private final Map<Long, GroupLog> groups;
    private final SharedLogOptions options;

    private volatile Phase phase = Phase.IDLE;

    /** The journal index of the current round, which also identifies it. Changes only in the phase IDLE. */
    private volatile long round;

    private volatile Runnable wakeUp = () -> {};
    private volatile Runnable wakeWriter = () -> {};

    /** The last round whose groups were put into {@link #waiting}. */
    private long listedRound;

    private final ArrayDeque<GroupLog> waiting = new ArrayDeque<>();

    /** The image of the first waiting group, if it was taken in a turn that must be repeated. */
    private @Nullable GroupImage current;

    private final List<GroupImage> images = new ArrayList<>();
    private final List<Long> dropped = new ArrayList<>();

    /** The files of each group that the recorded summary needs, and those that the one of this round needs. */
    private Map<Long, List<EntryFile>> recordedFiles = new HashMap<>();

    private Map<Long, List<EntryFile>> writtenFiles = new HashMap<>();

    private boolean retrying;
    private long retryNanos;
    private boolean closed;

    SharedHousekeeping(
            Agent journalWork,
            SnapshotStore summaries,
            EntryFiles files,
            Map<Long, GroupLog> groups,
            SharedLogOptions options) {
        this.journalWork = journalWork;
        this.summaries = summaries;
        this.files = files;
        this.groups = groups;
        this.options = options;
        for (GroupLog group : groups.values()) {
            recordedFiles.put(group.key(), group.files());
        }
    }

    Phase phase() {
        return phase;
    }

    long round() {
        return round;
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

    void onWriterWork(Runnable callback) {
        wakeWriter = callback;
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
    public synchronized long restNanos(long nowNanos) {
        return Math.min(
                journalWork.restNanos(nowNanos), retrying ? Math.max(0, retryNanos - nowNanos) : Long.MAX_VALUE);
    }

    @Override
    public synchronized int doWork(long nowNanos) {
        if (closed) {
            retrying = false;
            return 0;
        }
        int work = journalWork.doWork(nowNanos);
        if (retrying && nowNanos - retryNanos < 0) {
            return work;
        }
        retrying = false;
        Phase now = phase;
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
            current = image;
            boolean wrote = image != null && file(group, image);
            if (image != null) {
                images.add(image);
                writtenFiles.put(group.key(), image.chain().files());
            } else if (group.wasDroppedBefore(round)) {
                dropped.add(group.key());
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
        wakeWriter.run();
    }

    /**
     * Moves a group's committed entries to its files, and tells whether it used the disk. If that fails, the group
     * fails and its entries stay in the summary.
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
        try {
            List<EntryFile> written = files.append(group.key(), chain.files(), committed);
            chain.adopt(written);
            group.adopt(written);
        } catch (GroupStorageException e) {
            if (!files.hasRoomFor(bytes + options.fileBytes())) {
                throw new IOException("the disk is full: " + e.getCause(), e);
            }
            LOG.error("{}", e.getMessage());
            group.setFailure(e);
        }
        return true;
    }

    private void finish() {
        writtenFiles.forEach((key, kept) -> {
            List<EntryFile> before = recordedFiles.getOrDefault(key, List.of());
            // Files are released oldest first, so it is enough to compare the first ones.
            if (!before.isEmpty()
                    && (kept.isEmpty() || kept.get(0).first() != before.get(0).first())) {
                try {
                    files.deleteExcept(key, kept);
                } catch (IOException e) {
                    warnOfLeftovers(files.directoryOf(key), e);
                }
            }
        });
        for (long key : dropped) {
            try {
                files.deleteGroup(key);
            } catch (IOException e) {
                warnOfLeftovers(files.directoryOf(key), e);
            }
            groups.remove(key);
        }
        try {
            summaries.purge(options.journal().group(), Summary.metadata(round).id(), 1);
        } catch (StorageException e) {
            LOG.warn("cannot delete old summaries; the next round tries again: {}", e.getMessage());
        }
        dropped.clear();
        recordedFiles = writtenFiles;
        writtenFiles = new HashMap<>();
        phase = Phase.IDLE;
        wakeWriter.run();
    }

    static void warnOfLeftovers(Path directory, IOException cause) {
        LOG.warn("cannot delete unused files in {}; the next start tries again: {}", directory, cause.toString());
    }
}
