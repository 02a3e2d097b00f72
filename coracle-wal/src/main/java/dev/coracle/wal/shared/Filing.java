package dev.coracle.wal.shared;

import dev.coracle.raft.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The first step of a round of shared-log housekeeping, which copies each group's state and moves its committed entries
 * to the group's own files. Each group needs up to three syncs, so the groups in a batch are written in parallel. Only
 * the housekeeping thread uses this class, except for {@link #filedGroups}.
 */
final class Filing {
    private static final Logger LOG = LoggerFactory.getLogger(SharedHousekeeping.class);

    /**
     * The maximum number of groups per batch. Between batches, housekeeping prepares the journal's next segment and
     * deletes released files.
     */
    private static final int BATCH_GROUPS = 64;

    private final EntryFiles files;
    private final Map<Long, GroupLog> groups;
    private final SharedLogOptions options;
    private final ParallelTasks parallel;

    /** The last round whose groups were put into {@link #waiting}. */
    private long listedRound;

    /** The groups that this round has not finished, by key. */
    private final Map<Long, GroupLog> waiting = new TreeMap<>();

    /**
     * The group images (point-in-time copies) taken in this round, by key. They are cached because a group provides its
     * image only once.
     */
    private final Map<Long, GroupImage> images = new TreeMap<>();

    /** The keys of the groups whose files could not be written in the last round. */
    private final Set<Long> unwritable = new HashSet<>();

    private final AtomicLong filedGroups = new AtomicLong();

    Filing(EntryFiles files, Map<Long, GroupLog> groups, SharedLogOptions options, Executor helpers) {
        this.files = files;
        this.groups = groups;
        this.options = options;
        this.parallel = new ParallelTasks(helpers);
    }

    /** Returns the number of times that any group's entries were moved to its files. Any thread may call this. */
    long filedGroups() {
        return filedGroups.get();
    }

    /**
     * Writes the entries of the next batch of groups to their files, and returns false if there was no batch left.
     *
     * @throws IOException if the disk is full, which does not fail any group; the next call retries
     */
    boolean fileBatch(long round) throws IOException {
        if (listedRound != round) {
            listedRound = round;
            waiting.putAll(groups);
        }
        List<Append> batch = nextBatch(round);
        parallel.runAll(batch);
        // Handle the successful groups first, so that a full disk does not make them write their entries again.
        for (Append append : batch) {
            append.adoptIfWritten();
        }
        for (Append append : batch) {
            if (append.failure != null && append.diskWasFull) {
                throw new IOException("the disk is full: " + append.failure.getCause(), append.failure);
            } else if (append.failure != null) {
                onUnwritable(append.group, append.failure);
            }
        }
        return !batch.isEmpty();
    }

    /**
     * Returns the copies of all groups' logs for the summary, in ascending key order. Call this after the round's last
     * batch.
     */
    List<GroupImage> images() {
        return List.copyOf(images.values());
    }

    /** Frees the images, once the summary is written. */
    void endRound() {
        images.clear();
    }

    /**
     * Selects the next groups to write, and completes those that need no write. A batch is limited to the size of one
     * file, which bounds the memory for copies.
     */
    private List<Append> nextBatch(long round) throws IOException {
        List<Append> batch = new ArrayList<>();
        long bytes = 0;
        Iterator<GroupLog> rest = waiting.values().iterator();
        while (rest.hasNext() && batch.size() < BATCH_GROUPS && bytes < options.fileBytes()) {
            GroupLog group = rest.next();
            GroupImage image = imageOf(group, round);
            Append append = image == null ? null : new Append(group, image);
            if (append == null || append.bytes < options.minFilingBytes() || group.failure() != null) {
                unwritable.remove(group.key());
                rest.remove();
            } else if (files.hasRoomFor(bytes + append.bytes)) {
                batch.add(append);
                bytes += append.bytes;
            } else if (batch.isEmpty()) {
                throw new IOException("the disk has no room for " + append.bytes + " bytes of entries");
            } else {
                break;
            }
        }
        return batch;
    }

    /**
     * Returns a group's image for this round, or null if the group did not exist when the round began. A group that had
     * been dropped by then is removed.
     */
    private @Nullable GroupImage imageOf(GroupLog group, long round) {
        GroupImage image = images.containsKey(group.key()) ? images.get(group.key()) : group.takeImage(round);
        if (image != null) {
            image = image.releasedUpTo(group.baseIndex());
            images.put(group.key(), image);
        } else if (group.wasDroppedBefore(round)) {
            groups.remove(group.key());
        }
        return image;
    }

    /**
     * Handles a group whose files cannot be written, by keeping its entries in the summary. The group fails if this
     * happens again in the next round.
     */
    private void onUnwritable(GroupLog group, GroupStorageException failure) {
        if (unwritable.add(group.key())) {
            LOG.warn(
                    "cannot write to {}; the next round tries again: {}",
                    files.directoryOf(group.key()),
                    String.valueOf(failure.getCause()));
        } else {
            LOG.error("{}", failure.getMessage());
            group.setFailure(failure);
        }
        waiting.remove(group.key());
    }

    /** A task that writes one group's committed entries to its files. */
    private final class Append implements Runnable {
        private final GroupLog group;
        private final EntryChain chain;
        private final List<Entry> committed;
        private final long bytes;

        // run() sets exactly one of these two fields.
        private @Nullable List<EntryFile> written;
        private @Nullable GroupStorageException failure;

        /**
         * Whether the disk was full right after the failure. It is checked immediately, because space may be freed
         * before the batch ends.
         */
        private boolean diskWasFull;

        Append(GroupLog group, GroupImage image) {
            this.group = group;
            chain = image.chain();
            committed = chain.tailUpTo(image.state().commit());
            long sum = 0;
            for (Entry entry : committed) {
                sum += FieldWriter.sizeOf(entry) + EntryFiles.RECORD_HEAD_BYTES;
            }
            bytes = sum;
        }

        /** Writes the entries. This may run on a helper thread, and changes only the group's files. */
        @Override
        public void run() {
            try {
                written = files.append(group.key(), chain.files(), chain.baseIndex(), committed);
                filedGroups.incrementAndGet();
            } catch (GroupStorageException e) {
                failure = e;
                diskWasFull = mayBeFull();
            }
        }

        private boolean mayBeFull() {
            try {
                return !files.hasRoomFor(bytes + options.fileBytes());
            } catch (IOException e) {
                return true;
            }
        }

        void adoptIfWritten() {
            if (written != null) {
                chain.adopt(written);
                group.adopt(written);
                unwritable.remove(group.key());
                waiting.remove(group.key());
            }
        }
    }
}
