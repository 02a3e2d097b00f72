package dev.coracle.wal;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.StorageException;
import dev.coracle.node.storage.Directories;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.internal.RecordType;
import dev.coracle.wal.internal.RecordWriter;
import dev.coracle.wal.internal.SegmentDirectory;
import dev.coracle.wal.internal.SegmentName;
import dev.coracle.wal.internal.SnapshotRecordCodec;
import dev.coracle.wal.internal.StorageExceptionFactory;
import dev.coracle.wal.internal.SyncPositionFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Creates an empty log. */
final class WalCreator {
    /**
     * The space allocated for the first segment. Allocating a full segment would noticeably delay a node's first start.
     */
    private static final int FIRST_BYTES = 1 << 20;

    private WalCreator() {}

    static boolean holdsSegments(Disk disk, Path directory) throws IOException, StorageException {
        List<String> names = new ArrayList<>(Directories.contents(disk, directory));
        if (names.stream().anyMatch(name -> SegmentName.parse(name) != null)) {
            return true;
        }
        names.removeIf(name -> name.endsWith(SegmentDirectory.TEMPORARY_SUFFIX));
        if (!names.isEmpty()) {
            throw new StorageException(directory + " holds no log, but files: expected segments like "
                    + SegmentName.FIRST.fileName() + " or nothing, found " + names.get(0)
                    + ". Give the log a directory of its own, or restore its segments");
        }
        return false;
    }

    /**
     * Creates a log atomically, by writing its first segment under a temporary name and renaming it. The directory
     * itself is not renamed, because it may be a link or a mount point.
     */
    static void create(Disk disk, Path directory, WalOptions options) throws IOException, StorageException {
        deleteUnfinished(disk, directory);
        disk.createDurably(directory);
        Path path = directory.resolve(SegmentDirectory.UNPREPARED);
        // Hold the lock until the segment is renamed, so that another process does not treat it as an abandoned file.
        try (DiskFile file = disk.open(path, disk.exists(path) ? Disk.Mode.WRITE : Disk.Mode.CREATE_NEW)) {
            if (!file.tryLock() || holdsSegments(disk, directory)) {
                throw StorageExceptionFactory.inUse(directory);
            }
            file.truncate(0);
            SyncPositionFile.delete(disk, directory);
            SegmentDirectory.requireSpace(disk, directory, options.segmentBytes(), "the first segment of " + directory);
            SegmentDirectory.fillWithZeros(file, 0, Math.min(FIRST_BYTES, options.segmentBytes()));
            RecordWriter writer = new RecordWriter(file, 0, 0);
            writer.writeChecksum();
            writer.write(RecordType.METADATA, WalLogStore.arrayOrNull(options.metadata()));
            writer.write(RecordType.SNAPSHOT, SnapshotRecordCodec.INSTANCE.encode(SnapshotMetadata.EMPTY));
            writer.flush();
            file.sync();
            disk.rename(path, directory.resolve(SegmentName.FIRST.fileName()));
            disk.syncDirectory(directory);
        }
    }

    /** Deletes the temporary sibling directory in which etcd and older Coracle versions create a new log. */
    private static void deleteUnfinished(Disk disk, Path directory) throws IOException, StorageException {
        Path building = directory.resolveSibling(directory.getFileName() + SegmentDirectory.TEMPORARY_SUFFIX);
        if (!disk.exists(building) || disk.attributes(building).kind() != Disk.Attributes.Kind.DIRECTORY) {
            return;
        }
        for (String name : disk.list(building)) {
            Path path = building.resolve(name);
            try (DiskFile file = disk.open(path, Disk.Mode.WRITE)) {
                if (!file.tryLock()) {
                    throw StorageExceptionFactory.inUse(directory);
                }
                disk.delete(path);
            }
        }
        disk.delete(building);
    }
}
