package dev.coracle.wal.internal;

import dev.coracle.node.Disk;
import dev.coracle.node.SnapshotStore.Source;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.FileSnapshotStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The files of a {@link FileSnapshotStore}, among which the log's recovery and tools look for an intact snapshot. */
public record SnapshotFiles(Disk disk, FileSnapshotStore store, long group) {
    private static final Logger LOG = LoggerFactory.getLogger(FileSnapshotStore.class);

    public SnapshotFiles(Disk disk, Path directory, long group) {
        this(disk, FileSnapshotStore.forReading(disk, directory, group), group);
    }

    public Path directory() {
        return store.directory();
    }

    public static String fileName(EntryId id) {
        return String.format(Locale.ROOT, "%016x-%016x.snap", id.term(), id.index());
    }

    /**
     * Returns a snapshot's metadata, or null if the snapshot is missing or damaged. A damaged snapshot is added to
     * {@code damaged}.
     */
    public @Nullable SnapshotMetadata findSound(EntryId id, List<EntryId> damaged) throws StorageException {
        try {
            if (!disk.exists(directory().resolve(fileName(id)))) {
                return null;
            }
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("read", directory().resolve(fileName(id)), e);
        }
        try (Source source = store.open(group, id)) {
            return source.metadata();
        } catch (DamagedSnapshotException e) {
            // Omit the exception's advice to restore the file, which applies only if there is no fallback.
            LOG.warn(
                    "skipping the damaged snapshot {}: {}",
                    directory().resolve(fileName(id)),
                    String.valueOf(e.getCause()));
            damaged.add(id);
            return null;
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("read", directory().resolve(fileName(id)), e);
        }
    }

    /** Thrown if a snapshot file fails verification. */
    public static final class DamagedSnapshotException extends StorageException {
        private static final long serialVersionUID = 1L;

        public DamagedSnapshotException(Path path, IOException cause) {
            super(
                    "the snapshot " + path + " is damaged: " + cause.getMessage()
                            + "; restore it, or let this node join again",
                    cause);
        }
    }
}
