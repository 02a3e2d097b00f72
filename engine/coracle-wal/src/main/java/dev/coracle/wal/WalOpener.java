package dev.coracle.wal;

import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.EntryId;
import dev.coracle.wal.internal.LastSyncedPosition;
import dev.coracle.wal.internal.LogReplay;
import dev.coracle.wal.internal.MultiSegmentReader;
import dev.coracle.wal.internal.SegmentDirectory;
import dev.coracle.wal.internal.SegmentName;
import dev.coracle.wal.internal.SegmentReader;
import dev.coracle.wal.internal.StorageExceptionFactory;
import dev.coracle.wal.internal.SyncPositionFile;
import dev.coracle.wal.internal.WalSegment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens a log: reads all records, rejects corruption, truncates a torn tail, and makes the rest durable. */
final class WalOpener {
    private static final Logger LOG = LoggerFactory.getLogger(WalLogStore.class);
    private static final int COPY_BYTES = 1 << 20;

    private WalOpener() {}

    /** Implements {@link WalLogStore#open}. */
    static WalLogStore open(Disk disk, Path directory, FileSnapshotStore snapshots, WalOptions options)
            throws StorageException {
        List<WalSegment> segments;
        try {
            if (!WalCreator.holdsSegments(disk, directory)) {
                WalCreator.create(disk, directory, options);
            }
            segments = SegmentDirectory.lock(disk, directory, SegmentDirectory.names(disk, directory));
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("open", directory, e);
        }
        boolean done = false;
        try {
            WalLogStore store = open(disk, directory, snapshots, options, segments);
            done = true;
            return store;
        } catch (IOException e) {
            throw StorageExceptionFactory.failed("open", directory, e);
        } finally {
            if (!done) {
                SegmentDirectory.closeAll(segments);
            }
        }
    }

    private static WalLogStore open(
            Disk disk, Path directory, FileSnapshotStore snapshots, WalOptions options, List<WalSegment> segments)
            throws IOException, StorageException {
        LastSyncedPosition mark = SyncPositionFile.read(disk, directory);
        MultiSegmentReader records = new MultiSegmentReader(segments, options.maxBatchBytes(), mark);
        LogReplay replay = new LogReplay(records, segments.get(0).name());
        replay.run();
        if (options.metadata() != null && !options.metadata().equals(records.metadata())) {
            throw new StorageException(directory + " is the log of another node: its metadata are "
                    + MultiSegmentReader.text(records.metadata()) + " and must be "
                    + MultiSegmentReader.text(options.metadata())
                    + ". Give this node its own directory");
        }
        List<EntryId> damagedSnapshots = new ArrayList<>();
        LogStore.Recovered recovered = replay.recover(snapshots.files(), damagedSnapshots);

        // Modify files only now that all checks have passed.
        SegmentDirectory.deleteTemporaries(disk, directory);
        snapshots.deleteTemporaries();
        for (EntryId damaged : damagedSnapshots) {
            snapshots.setAside(damaged);
        }
        LastSyncedPosition own = records.ownMark();
        if (own == null && !isNew(records, recovered)) {
            LOG.warn(
                    "{} was last written by another program, or lost {}: damage at its end cannot reliably be"
                            + " distinguished from a torn write",
                    directory,
                    SyncPositionFile.pathOf(directory));
        }
        WalSegment last = segments.get(segments.size() - 1);
        TornTail tail = records.tornTail();
        if (tail != null) {
            cutTail(disk, last, tail);
        }
        // Rewrite all data that follows the last known sync position, so that the next sync really stores it. The data
        // may exist only in the page cache, where an earlier failed sync may have marked its pages as clean.
        rewrite(last.file(), own != null && own.segment().equals(last.name()) ? own.offset() : 0, records.end());
        last.file().sync();
        disk.syncDirectory(directory);
        disk.syncDirectory(SegmentDirectory.parentOf(directory));
        WalLogStore store = new WalLogStore(disk, directory, options, segments, records, replay, recovered);
        if (replay.endsInterrupted()) {
            store.repeatSnapshot(recovered.snapshot());
        }
        return store;
    }

    private static boolean isNew(MultiSegmentReader records, LogStore.Recovered recovered) {
        return records.segment().name().equals(SegmentName.FIRST)
                && recovered.hardState().isEmpty()
                && recovered.lastIndex() == 0;
    }

    private static void rewrite(DiskFile file, long from, long to) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(COPY_BYTES, to - from));
        for (long position = from; position < to; position += buffer.limit()) {
            buffer.clear().limit((int) Math.min(buffer.capacity(), to - position));
            file.read(buffer, position);
            file.write(buffer.flip(), position);
        }
    }

    private static void cutTail(Disk disk, WalSegment last, TornTail tail) throws IOException, StorageException {
        Path copy = last.path().resolveSibling(last.name().fileName() + WalLogStore.BROKEN_SUFFIX);
        long end = tail.offset() + tail.bytes();
        if (!disk.exists(copy)) {
            SegmentDirectory.requireSpace(
                    disk, SegmentDirectory.parentOf(copy), end, "a copy of " + last.path() + ", whose end is torn");
        }
        try (DiskFile file = disk.open(copy, Disk.Mode.CREATE_OR_TRUNCATE)) {
            ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(COPY_BYTES, end));
            for (long position = 0; position < end; position += buffer.limit()) {
                buffer.clear().limit((int) Math.min(buffer.capacity(), end - position));
                last.file().read(buffer, position);
                file.write(buffer.flip(), position);
            }
            file.sync();
        }
        disk.syncDirectory(SegmentDirectory.parentOf(copy));
        // Remove the torn (partly written) tail. If preallocated space follows it, overwrite the tail with zeros,
        // because truncating would lose that space.
        if (end <= last.file().size() - SegmentReader.LENGTH_BYTES) {
            SegmentDirectory.fillWithZeros(last.file(), tail.offset(), end);
        } else {
            last.file().truncate(tail.offset());
        }
        LOG.warn(
                "truncated a torn tail, which a crash left and which was never acknowledged: {}; kept as {}",
                tail,
                copy);
    }
}
