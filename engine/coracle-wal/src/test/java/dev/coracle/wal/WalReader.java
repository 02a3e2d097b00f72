package dev.coracle.wal;

import dev.coracle.node.Disk;
import dev.coracle.node.StorageException;
import dev.coracle.wal.internal.LastSyncedPosition;
import dev.coracle.wal.internal.MultiSegmentReader;
import dev.coracle.wal.internal.SegmentDirectory;
import dev.coracle.wal.internal.SegmentName;
import dev.coracle.wal.internal.StorageExceptionFactory;
import dev.coracle.wal.internal.SyncPositionFile;
import dev.coracle.wal.internal.WalSegment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the raw records of a write-ahead log in file order without modifying it, for tools and tests.
 *
 * <p>Do not use this class on a log that is open in the same process. {@link dev.coracle.node.FileDisk} refuses to open
 * a locked file twice, because closing the second handle would release the lock. You may read a log that another
 * process is writing, but its last record may then appear incomplete.
 */
public final class WalReader {
    private WalReader() {}

    /**
     * Passes all records of a log to the sink, in order.
     *
     * @param disk the file system
     * @param directory the directory of the log's segments
     * @param maxBatchBytes the {@link WalOptions#maxBatchBytes} with which the log was written
     * @param sink receives each record; for a damaged log, each record before the damage
     * @return the torn tail after the last record, if there is one
     * @throws StorageException if the log is corrupt or cannot be read
     */
    public static Optional<TornTail> read(Disk disk, Path directory, int maxBatchBytes, Consumer<WalRecord> sink)
            throws StorageException {
        List<SegmentName> names;
        @Nullable LastSyncedPosition mark;
        try {
            // Read the position up to which the log is synced before listing the segments. Another process may be
            // appending to the log. With the opposite order, the position could lie in a new segment that is not in the
            // list.
            mark = SyncPositionFile.read(disk, directory);
            names = SegmentDirectory.names(disk, directory);
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("list", directory, e);
        }
        if (names.isEmpty()) {
            throw new StorageException(
                    directory + " holds no log: expected at least one file named like " + SegmentName.FIRST.fileName());
        }
        List<WalSegment> segments = SegmentDirectory.open(disk, directory, names);
        try {
            MultiSegmentReader records = new MultiSegmentReader(segments, maxBatchBytes, mark);
            while (records.next()) {
                sink.accept(new WalRecord(
                        records.segment().path(),
                        records.offset(),
                        records.type(),
                        records.checksum(),
                        records.data()));
            }
            return Optional.ofNullable(records.tornTail());
        } finally {
            SegmentDirectory.closeAll(segments);
        }
    }
}
