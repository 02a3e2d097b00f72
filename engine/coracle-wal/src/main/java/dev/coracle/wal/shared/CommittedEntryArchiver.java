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
 * Performs the first step of compacting the journal that all Raft groups share. It takes a point-in-time copy of each
 * group's log, and moves the group's committed entries to its own files. Groups are processed in parallel batches,
 * because each needs up to three syncs. Only the background compaction thread uses this class, except for
 * {@link #filedGroups}.
 */
final class CommittedEntryArchiver {
    private static final Logger LOG = LoggerFactory.getLogger(JournalCompactor.class);

    /**
     * The maximum number of Raft groups whose entries are moved to files in one batch. The limit lets other background
     * work, such as preallocating segments and deleting files, run between batches.
     */
    private static final int BATCH_GROUPS = 64;

    private final EntryFileStore files;
    private final Map<Long, GroupLog> groups;
    private final SharedLogOptions options;
    private final ParallelTasks parallel;

    /**
     * The ID of the most recent journal compaction that this class has begun. It ensures that the groups to process
     * ({@link #waiting}) are listed only once per compaction.
     */
    private long listedRound;

    /** The Raft groups that the current journal compaction has yet to process, by key. */
    private final Map<Long, GroupLog> waiting = new TreeMap<>();

    /**
     * The point-in-time copies of the groups' logs for the current journal compaction, by group key. They are cached
     * here because {@code GroupLog.takeImage} returns each copy only once.
     */
    private final Map<Long, GroupLogSnapshot> images = new TreeMap<>();

    /** The keys of the Raft groups whose files could not be written during the previous journal compaction. */
    private final Set<Long> unwritable = new HashSet<>();

    private final AtomicLong filedGroups = new AtomicLong();

    CommittedEntryArchiver(
            EntryFileStore files, Map<Long, GroupLog> groups, SharedLogOptions options, Executor helpers) {
        this.files = files;
        this.groups = groups;
        this.options = options;
        this.parallel = new ParallelTasks(helpers);
    }

    /**
     * Returns how many times a group's entries have been moved from the shared journal to the group's own files, summed
     * over all groups. Any thread may call this.
     */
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
        // Record the successful writes before handling failures. Handling a full disk throws, and the retry would
        // repeat any write that was not recorded.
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
     * Returns the point-in-time copies of all groups' logs in ascending key order, to be written as the journal's
     * snapshot. Call this after the last batch of entries has been moved to files.
     */
    List<GroupLogSnapshot> images() {
        return List.copyOf(images.values());
    }

    /** Discards the copies of the groups' logs, after the journal's snapshot has been written. */
    void endRound() {
        images.clear();
    }

    /**
     * Selects the next batch of groups whose entries will be moved from the journal to their own files. Groups with too
     * little to write are marked as done instead. To bound memory use, the batch ends once its entries reach the size
     * of one entry file.
     */
    private List<Append> nextBatch(long round) throws IOException {
        List<Append> batch = new ArrayList<>();
        long bytes = 0;
        Iterator<GroupLog> rest = waiting.values().iterator();
        while (rest.hasNext() && batch.size() < BATCH_GROUPS && bytes < options.fileBytes()) {
            GroupLog group = rest.next();
            GroupLogSnapshot image = imageOf(group, round);
            Append append = image == null ? null : new Append(group, image);
            if (append == null || append.bytes < options.minFilingBytes() || group.failure() != null) {
                unwritable.remove(group.key());
                rest.remove();
            } else if (files.hasRoomFor(bytes + append.bytes)) {
                batch.add(append);
                bytes += append.bytes;
            } else if (batch.isEmpty()) {
                throw new IOException("the disk has no space for " + append.bytes + " bytes of entries");
            } else {
                break;
            }
        }
        return batch;
    }

    /**
     * Returns a copy of the group's log as of the start of this journal compaction, or null if the group did not exist
     * at that time. If the group was dropped before the compaction started, this method also removes it from
     * the map of groups.
     */
    private @Nullable GroupLogSnapshot imageOf(GroupLog group, long round) {
        GroupLogSnapshot image = images.containsKey(group.key()) ? images.get(group.key()) : group.takeImage(round);
        if (image != null) {
            image = image.releasedUpTo(group.baseIndex());
            images.put(group.key(), image);
        } else if (group.wasDroppedBefore(round)) {
            groups.remove(group.key());
        }
        return image;
    }

    /**
     * Handles a failure to write a group's entry files. The group's entries are stored in the journal's snapshot
     * instead. If writing the files fails again in the next journal compaction, the group is marked as failed.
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
        private final GroupLogEntries chain;
        private final List<Entry> committed;
        private final long bytes;

        // The outcome of run(), which sets either "written" or "failure".
        private @Nullable List<EntryFileMetadata> written;
        private @Nullable GroupStorageException failure;

        /**
         * Whether the disk was full right after the failure. It is checked immediately, because space may be freed
         * before the batch ends.
         */
        private boolean diskWasFull;

        Append(GroupLog group, GroupLogSnapshot image) {
            this.group = group;
            chain = image.chain();
            committed = chain.tailUpTo(image.state().commit());
            long sum = 0;
            for (Entry entry : committed) {
                sum += FieldWriter.sizeOf(entry) + EntryFileStore.RECORD_HEAD_BYTES;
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
