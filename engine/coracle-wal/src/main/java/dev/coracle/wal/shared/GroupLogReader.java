package dev.coracle.wal.shared;

import dev.coracle.node.LogStore;
import dev.coracle.node.SnapshotStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and recovers the logs of individual Raft groups in the shared log store. This class is thread-safe, and holds
 * no lock during disk I/O.
 */
final class GroupLogReader {
    private static final Logger LOG = LoggerFactory.getLogger(GroupLogReader.class);

    private final EntryFileStore files;
    private final LongFunction<SnapshotStore> snapshots;

    GroupLogReader(EntryFileStore files, LongFunction<SnapshotStore> snapshots) {
        this.files = files;
        this.snapshots = snapshots;
    }

    List<Entry> read(GroupLog group, long low, long high, long maxSize) throws GroupStorageException {
        group.requireUsable();
        SizeLimitedEntryCollector page = new SizeLimitedEntryCollector(low, high, maxSize);
        for (EntryFileMetadata file = group.fillOrLocate(page); file != null; file = group.fillOrLocate(page)) {
            try {
                page.fill(files.read(group.key(), file, file.spanOf(page.next())));
            } catch (GroupStorageException e) {
                if (group.fileOf(page.next()) == null) {
                    // The requested entries were compacted during this read, and the background maintenance has deleted
                    // their file.
                    return List.of();
                }
                // Mark the group as failed only if the error is permanent and no snapshot covers the unreadable entry.
                // An entry that a snapshot covers is dispensable, because followers can be sent the snapshot instead.
                if (!e.isTemporary() && page.next() > group.coveredIndex()) {
                    group.setFailure(e);
                }
                throw e;
            }
        }
        return page.entries();
    }

    /**
     * Recovers a group's log. If the group was marked as failed after a storage error, this method reads all its
     * entries again, and clears the failure if that succeeds.
     *
     * @param trusted a snapshot that need only exist, or null
     */
    LogStore.Recovered recover(GroupLog group, @Nullable EntryId trusted) throws GroupStorageException {
        GroupLogSnapshot image = group.copy();
        GroupLogEntries chain = image.chain();
        if (image.state().isEmpty() && chain.lastIndex() == 0) {
            files.requireNone(group.key());
        }
        if (group.failure() != null) {
            verify(group.key(), chain);
            group.setFailure(null);
        }
        SnapshotMetadata snapshot = newestSnapshot(image, trusted);
        return new LogStore.Recovered(
                image.state(), snapshot, chain.terms().listBehind(snapshot.id()), chain.lastIndex());
    }

    /** Checks that all of a group's log entries can be read. Returns the snapshot from which the group would start. */
    SnapshotMetadata verify(GroupLog group) throws GroupStorageException {
        GroupLogSnapshot image = group.copy();
        verify(group.key(), image.chain());
        return newestSnapshot(image, null);
    }

    private void verify(long key, GroupLogEntries chain) throws GroupStorageException {
        for (EntryFileMetadata file : chain.files()) {
            for (EntryFileMetadata.Span span : file.spans()) {
                if (span.last() > chain.baseIndex()) {
                    files.read(key, file, span);
                }
            }
        }
    }

    /**
     * Returns the newest committed snapshot that can be opened. Skipping a damaged snapshot is safe, because the log
     * still has the entries that follow the older snapshots.
     */
    private SnapshotMetadata newestSnapshot(GroupLogSnapshot image, @Nullable EntryId trusted)
            throws GroupStorageException {
        Exception problem = null;
        for (int i = image.snapshots().size() - 1; i >= 0; i--) {
            SnapshotMetadata snapshot = image.snapshots().get(i);
            if (snapshot.index() <= image.state().commit()) {
                try {
                    SnapshotStore store = snapshots.apply(image.key());
                    if (!snapshot.id().equals(trusted)
                            || !store.list(ReplicaLogView.GROUP).contains(trusted)) {
                        store.open(ReplicaLogView.GROUP, snapshot.id()).close();
                    }
                    return snapshot;
                } catch (StorageException | IOException e) {
                    // Omit the exception's advice to restore the file, which applies only if there is no fallback.
                    LOG.warn(
                            "group {} skips its unreadable snapshot {}: {}",
                            image.key(),
                            snapshot.id(),
                            Objects.requireNonNullElse(e.getCause(), e).toString());
                    problem = problem == null ? e : problem;
                }
            }
        }
        long base = image.chain().baseIndex();
        if (base == 0) {
            return SnapshotMetadata.EMPTY;
        }
        Exception cause = problem == null ? new IOException("none is recorded") : problem;
        throw new GroupStorageException(
                image.key(),
                "it begins after index " + base + ", and no snapshot covers that (" + cause.getMessage() + ")",
                cause);
    }
}
