package dev.coracle.wal;

import dev.coracle.node.Agent;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.node.LogStore;
import dev.coracle.node.StorageException;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.Check;
import dev.coracle.raft.Entry;
import dev.coracle.raft.EntryId;
import dev.coracle.raft.HardState;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.wal.internal.EntryIndex;
import dev.coracle.wal.internal.LastSyncedPosition;
import dev.coracle.wal.internal.LogReplay;
import dev.coracle.wal.internal.MultiSegmentReader;
import dev.coracle.wal.internal.RecordType;
import dev.coracle.wal.internal.RecordWriter;
import dev.coracle.wal.internal.SegmentDirectory;
import dev.coracle.wal.internal.SegmentName;
import dev.coracle.wal.internal.SnapshotRecordCodec;
import dev.coracle.wal.internal.StateRecordCodec;
import dev.coracle.wal.internal.StorageExceptionFactory;
import dev.coracle.wal.internal.WalMaintenanceWorker;
import dev.coracle.wal.internal.WalSegment;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A write-ahead log for one Raft group in etcd's file format. It is a directory of segment files named
 * {@code sequence-index.wal}, which contain checksummed records.
 *
 * <p>Opening the log reads and verifies all of it, and throws a {@link StorageException} if acknowledged data may be
 * missing:
 *
 * <ul>
 *   <li>Data is damaged before the last known sync, or in any segment but the last.
 *   <li>Valid records lie more than {@link WalOptions#maxBatchBytes} beyond damaged data.
 *   <li>The log ends before its commit index, a segment is missing, or records contradict each other.
 * </ul>
 *
 * <p>Any other damage is a torn tail, that is, an unsynced write that a crash interrupted. The segment is then copied
 * to {@code <segment>.broken} and truncated, and {@link #tornTail} reports the damage.
 *
 * <p>After a failed write, sync or segment switch, the log is unusable, and every later call throws the same exception.
 * Nothing is retried, because the operating system may have discarded the data that it failed to write. To survive a
 * full disk, call {@link #makeRoom} before each write.
 *
 * <p>If only the commit index has changed, {@link #sync} writes it without waiting for the disk, because Raft does not
 * require the commit index to be durable. It does wait if the new commit index covers a snapshot for the first time,
 * because recovery ignores uncommitted snapshots.
 */
public final class WalLogStore implements LogStore {
    private static final Logger LOG = LoggerFactory.getLogger(WalLogStore.class);

    /** The suffix for a damaged snapshot, and for the copy of a segment whose torn tail was truncated. */
    static final String BROKEN_SUFFIX = ".broken";

    /**
     * The interval between checks that the current segment file has not been deleted. Writes to a deleted log may be
     * acknowledged for at most this long. The check is not done on every sync, because it costs about a tenth of a
     * short sync.
     */
    static final long PLACE_NANOS = 10_000_000;

    /** The disk space that must remain free when a segment grows beyond its preallocated size. */
    static final int GROWTH_RESERVE_BYTES = 64 << 10;

    /** An upper bound on the size of a segment header: its checksum, metadata and hard state records. */
    private static final int LARGEST_HEAD_BYTES = 1024;

    private final Disk disk;
    private final Path directory;
    private final WalOptions options;
    private final @Nullable Bytes metadata;
    private final @Nullable TornTail tornTail;
    private final WalMaintenanceWorker housekeeping;
    private final RecordWriter writer;
    private final EntryIndex places;
    private final List<EntryId> retainedTerms;

    /** The segments that may still be needed, oldest first. */
    private final ArrayDeque<WalSegment> segments;

    private final AtomicLong syncs = new AtomicLong();
    private @Nullable Recovered recovered;
    private HardState state;
    private long lastIndex;
    private long lastTerm;

    /**
     * The index of the newest snapshot recorded in the log. That record may not be synced yet, unlike the one at
     * {@code durableSnapshotIndex}.
     */
    private long snapshotIndex;

    private long durableSnapshotIndex;
    private long durableCommit;

    /** The length of the current segment when it was opened or preallocated, or 0 if it was created on demand. */
    private long preparedBytes;

    /**
     * The offset up to which the current segment's disk space is certainly allocated, because this process has written
     * there. The file's length does not prove that, because the file may be sparse.
     */
    private long reservedBytes;

    private boolean waitsForRoom;

    /** The offset up to which the current segment is durable. */
    private long syncedOffset;

    private long syncedRecords;

    /** The time of the last check that the current segment's file has not been deleted or renamed. */
    private long placeSeenNanos;

    private boolean mustSync;
    private boolean closed;
    private volatile @Nullable StorageException failure;

    WalLogStore(
            Disk disk,
            Path directory,
            WalOptions options,
            List<WalSegment> segments,
            MultiSegmentReader records,
            LogReplay replay,
            Recovered recovered)
            throws IOException {
        WalSegment last = segments.get(segments.size() - 1);
        this.disk = disk;
        this.directory = directory;
        this.options = options;
        this.metadata = records.metadata();
        this.tornTail = records.tornTail();
        this.segments = new ArrayDeque<>(segments);
        this.writer = new RecordWriter(last.file(), records.end(), records.checksum());
        this.places = replay.places();
        this.places.flushed(last, records.end());
        this.syncedOffset = records.end();
        this.reservedBytes = records.end();
        this.preparedBytes = last.file().size();
        this.writer.fillPagesUpTo(preparedBytes);
        this.placeSeenNanos = options.clock().nanoTime();
        this.recovered = recovered;
        this.retainedTerms = List.copyOf(replay.knownTerms());
        this.state = recovered.hardState();
        this.durableCommit = state.commit();
        this.lastIndex = replay.lastIndex();
        this.lastTerm = replay.lastTerm();
        this.snapshotIndex = recovered.snapshot().index();
        this.durableSnapshotIndex = snapshotIndex;
        this.housekeeping = new WalMaintenanceWorker(disk, directory, options, mark(false));
    }

    /**
     * Opens a log, or creates one if its directory is empty or missing. The log stays locked until it is closed.
     *
     * @param disk the file system
     * @param directory the directory that contains only the log's segments; it may be a symbolic link or a mount point
     * @param snapshots the snapshots that the log refers to. Damaged snapshots that the log would need are renamed to
     *     {@code .broken}, and unfinished ones are deleted
     * @param options the log's configuration
     * @throws StorageException if the log is in use, an I/O operation fails, or acknowledged data may be missing
     */
    public static WalLogStore open(Disk disk, Path directory, FileSnapshotStore snapshots, WalOptions options)
            throws StorageException {
        return WalOpener.open(disk, directory, snapshots, options);
    }

    /**
     * Appends and syncs a second record for the snapshot that recovery has chosen. The log may end with the record of a
     * newer snapshot that was never committed. The appended record makes later recoveries ignore that newer snapshot.
     * If this method fails, it closes the log's background worker.
     */
    void repeatSnapshot(SnapshotMetadata snapshot) throws IOException {
        boolean done = false;
        try {
            writer.write(RecordType.SNAPSHOT, SnapshotRecordCodec.INSTANCE.encode(snapshot));
            syncAll();
            done = true;
        } finally {
            if (!done) {
                housekeeping.close(null);
            }
        }
    }

    /** Returns the torn tail that was truncated when this log was opened, or an empty optional if there was none. */
    public Optional<TornTail> tornTail() {
        return Optional.ofNullable(tornTail);
    }

    /** Returns the application-defined metadata that is stored in each segment's header, if any. */
    public Optional<Bytes> metadata() {
        return Optional.ofNullable(metadata);
    }

    @Override
    public Recovered recover(long group) {
        requireGroup(group);
        Recovered found = recovered;
        Check.that(found != null, "group %d was recovered before", group);
        recovered = null;
        return Objects.requireNonNull(found);
    }

    @Override
    public List<EntryId> retainedTerms(long group) {
        requireGroup(group);
        return retainedTerms;
    }

    @Override
    public List<Entry> read(long group, long low, long high, long maxSize) throws StorageException {
        requireGroup(group);
        try {
            return places.read(low, high, maxSize);
        } catch (IOException e) {
            if (!places.reaches(low)) {
                // The entry's segment file was closed during the read, because log compaction has made it obsolete.
                return List.of();
            }
            throw StorageExceptionFactory.failed("read", directory, e);
        }
    }

    @Override
    public long lowestWithin(long group, long low, long high, long bytes) {
        requireGroup(group);
        return places.lowestWithin(low, high, bytes);
    }

    /**
     * {@inheritDoc}
     *
     * <p>If the unsynced data would exceed {@link WalOptions#maxBatchBytes}, the data written so far is synced first.
     *
     * @throws IllegalArgumentException if an entry is longer than {@link #maxEntryBytes}, or the group is not this
     *     log's; nothing is written in that case
     */
    @Override
    public void append(long group, HardState hardState, List<Entry> entries) throws StorageException {
        requireGroup(group);
        requireUsable();
        boolean isOneBatch = writer.offset() - syncedOffset + requireContinuation(entries) <= options.maxBatchBytes();
        requireProgress(hardState);
        try {
            for (int i = 0; i < entries.size(); i++) {
                Entry entry = entries.get(i);
                if (!isOneBatch) {
                    keepWithinBatch(RecordWriter.maxRecordBytes(entry));
                }
                places.add(entry.index(), segments.getLast(), writer.offset(), writer.checksum());
                writer.writeEntry(entry);
                lastIndex = entry.index();
                lastTerm = entry.term();
                mustSync = true;
            }
            if (!hardState.isEmpty()) {
                byte[] data = StateRecordCodec.INSTANCE.encode(hardState);
                keepWithinBatch(RecordWriter.OVERHEAD_BYTES + data.length);
                writer.write(RecordType.STATE, data);
                // A sync is needed if the term or vote has changed. It is also needed if the commit index now covers a
                // received snapshot, because recovery ignores a snapshot until it is durably committed.
                mustSync |= hardState.term() != state.term()
                        || hardState.vote() != state.vote()
                        || (durableCommit < snapshotIndex && hardState.commit() >= snapshotIndex);
                state = hardState;
            }
        } catch (IOException e) {
            throw poison("write to", e);
        } catch (RuntimeException | Error e) {
            poisonHalfWritten(e);
            throw e;
        }
    }

    @Override
    public void appendSnapshot(long group, SnapshotMetadata snapshot) throws StorageException {
        requireGroup(group);
        requireUsable();
        Check.that(snapshot.index() > 0, "a snapshot at index %d covers nothing", snapshot.index());
        try {
            byte[] data = SnapshotRecordCodec.INSTANCE.encode(snapshot);
            keepWithinBatch(RecordWriter.OVERHEAD_BYTES + data.length);
            writer.write(RecordType.SNAPSHOT, data);
            mustSync = true;
            snapshotIndex = Math.max(snapshotIndex, snapshot.index());
            if (snapshot.index() > lastIndex) {
                lastIndex = snapshot.index();
                lastTerm = snapshot.term();
            }
        } catch (IOException e) {
            throw poison("write to", e);
        } catch (RuntimeException | Error e) {
            poisonHalfWritten(e);
            throw e;
        }
    }

    @Override
    public void sync() throws StorageException {
        requireUsable();
        try {
            flush();
            if (mustSync) {
                syncAll();
            }
        } catch (IOException e) {
            throw poison("sync", e);
        }
    }

    @Override
    public void syncCommit() throws StorageException {
        mustSync |= durableCommit < state.commit();
        sync();
    }

    /**
     * {@inheritDoc}
     *
     * <p>This implementation uses the current segment's preallocated space, allocates more if possible, or switches to
     * the next segment if that has been prepared.
     */
    @Override
    public boolean makeRoom(long group, long bytes) throws StorageException {
        requireGroup(group);
        requireUsable();
        try {
            boolean room = hasRoom(bytes);
            if (!room && housekeeping.isReady() && bytes + LARGEST_HEAD_BYTES <= options.segmentBytes()) {
                WalSegment full = segments.getLast();
                syncAll();
                if (segments.getLast().equals(full)) {
                    cut();
                }
                room = hasRoom(bytes);
            }
            noteRoom(room, bytes);
            return room;
        } catch (IOException e) {
            throw poison("make room in", e);
        }
    }

    private boolean hasRoom(long bytes) throws IOException {
        return bytes <= reservedBytes - writer.offset() || reserve(bytes);
    }

    /**
     * Allocates disk space for the next write by filling it with zeros, and returns false if the disk is full. Checking
     * the free space would not be enough, because another process could use it first. The zeros cause little disk I/O,
     * because most are overwritten before the next sync.
     */
    private boolean reserve(long bytes) throws IOException {
        DiskFile file = segments.getLast().file();
        boolean isWithinLength = bytes <= preparedBytes - writer.offset();
        if (!hasFree(bytes)) {
            if (!isWithinLength) {
                return false;
            } else if (writer.flushedOffset() > syncedOffset) {
                flush();
                syncFile(file);
            }
        }
        long end = Math.min(
                RecordWriter.pageEnd(writer.offset() + bytes), isWithinLength ? preparedBytes : Long.MAX_VALUE);
        try {
            SegmentDirectory.fillWithZeros(file, Math.max(reservedBytes, writer.flushedOffset()), end);
        } catch (IOException e) {
            if (!isLackOfSpace(e)) {
                throw e;
            } else if (writer.flushedOffset() > syncedOffset) {
                // Fail the log permanently, because unsynced records may have been lost. On NFS, this disk-full error
                // may really come from the earlier write of those records, and the next sync would not report it again.
                throw new IOException("the disk filled up before records were synced (" + e.getMessage() + ")", e);
            }
            return false;
        }
        reservedBytes = end;
        return true;
    }

    private boolean hasFree(long bytes) throws IOException {
        return disk.usableSpace(directory) - GROWTH_RESERVE_BYTES >= bytes;
    }

    /**
     * Checks whether an error was caused by a full disk. Returns true if the error message says so, or if the disk is
     * full now. Neither test is enough alone: the message may be localized, and space may have been freed since the
     * error.
     */
    private boolean isLackOfSpace(IOException e) throws IOException {
        return saysNoSpace(e) || !hasFree(0);
    }

    /** Checks whether an exception's message reports a full disk. Java does not expose the error number. */
    private static boolean saysNoSpace(IOException e) {
        String text = String.valueOf(e.getMessage());
        // Match the "disk full" error messages of both Unix and Windows.
        return text.contains("No space left") || text.contains("not enough space on the disk");
    }

    private void noteRoom(boolean room, long bytes) {
        if (room == waitsForRoom) {
            waitsForRoom = !room;
            if (room) {
                LOG.info("{} has free space again, and resumes writing", directory);
            } else {
                LOG.warn(
                        "{} is on a full disk, and all preallocated space is used up: nothing is acknowledged until"
                                + " at least {} bytes are free",
                        directory,
                        bytes + GROWTH_RESERVE_BYTES);
            }
        }
    }

    /**
     * Returns the maximum size of an entry's data and context, which is {@link WalOptions#maxBatchBytes} minus the
     * record overhead.
     */
    @Override
    public int maxEntryBytes() {
        return options.maxBatchBytes() - RecordWriter.ENTRY_OVERHEAD_BYTES;
    }

    @Override
    public void release(long group, long index) throws StorageException {
        requireGroup(group);
        requireUsable();
        Check.that(
                index <= Math.min(durableSnapshotIndex, durableCommit),
                "released up to %d, but the durable snapshot is at %d and the durable commit at %d",
                index,
                durableSnapshotIndex,
                durableCommit);
        // Keep the last segment that starts before "index", and all later segments. That segment may contain the record
        // of the snapshot at "index".
        int keepFrom = -1;
        int position = 0;
        for (WalSegment segment : segments) {
            if (segment.name().index() >= index) {
                break;
            }
            keepFrom = position++;
        }
        int count = Math.min(keepFrom, segments.size() - 2);
        List<WalSegment> superfluous = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            superfluous.add(segments.removeFirst());
        }
        // Remove the segments from the entry index before they are closed. A concurrent reader that finds a closed
        // segment can then tell that it was deleted on purpose.
        places.removeBefore(segments.getFirst());
        superfluous.forEach(housekeeping::delete);
    }

    @Override
    public long usableBytes() {
        return housekeeping.usableBytes();
    }

    @Override
    public boolean hasSpace() {
        return failure == null && housekeeping.hasSpace();
    }

    @Override
    public long spareBytes() {
        return hasSpace() ? usableBytes() - options.lowSpaceBytes() - options.segmentBytes() : 0;
    }

    @Override
    public long syncs() {
        return syncs.get();
    }

    @Override
    public Agent housekeeping() {
        return housekeeping;
    }

    /** Syncs all data, unless the log has already failed, and releases the file locks. */
    @Override
    public void close() throws StorageException {
        if (closed) {
            return;
        }
        closed = true;
        LastSyncedPosition last = null;
        try {
            if (failure == null) {
                writer.flush();
                if (writer.offset() > syncedOffset) {
                    syncFile(segments.getLast().file());
                }
                last = mark(true);
            }
        } catch (IOException e) {
            throw poison("sync", e);
        } finally {
            housekeeping.close(last);
            SegmentDirectory.closeAll(segments);
        }
    }

    private void requireGroup(long group) {
        if (group != options.group()) {
            throw new IllegalArgumentException(
                    "group " + group + " is not in this log: it holds group " + options.group() + " alone");
        }
    }

    private void requireUsable() throws StorageException {
        StorageException first = failure;
        if (first != null) {
            throw first;
        }
        Check.that(!closed, "the log was closed");
    }

    /**
     * Checks that the entries have valid indexes and terms for appending to this log, because invalid entries would
     * make the log unreadable at the next start. Returns an upper bound on the size of their records.
     */
    private long requireContinuation(List<Entry> entries) {
        long total = 0;
        long previousIndex = lastIndex;
        long previousTerm = lastTerm;
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            boolean next = entry.index() == previousIndex + 1;
            Check.that(
                    next || (i == 0 && entry.index() > 0 && entry.index() <= previousIndex),
                    "entry %d does not continue the log, which ends at %d",
                    entry.index(),
                    previousIndex);
            Check.that(
                    !next || entry.term() >= previousTerm,
                    "entry %d has term %d, below the term %d before it",
                    entry.index(),
                    entry.term(),
                    previousTerm);
            long bytes = RecordWriter.maxRecordBytes(entry);
            if (bytes > options.maxBatchBytes()) {
                throw new IllegalArgumentException("entry " + entry.index() + " has "
                        + (bytes - RecordWriter.ENTRY_OVERHEAD_BYTES) + " bytes; the limit is "
                        + maxEntryBytes() + " (from maxBatchBytes = " + options.maxBatchBytes() + ")");
            }
            total += bytes;
            previousIndex = entry.index();
            previousTerm = entry.term();
        }
        return total;
    }

    private void requireProgress(HardState next) {
        if (next.isEmpty()) {
            return;
        }
        boolean sameVote = next.term() > state.term() || state.vote() == 0 || next.vote() == state.vote();
        if (next.term() == 0 || next.term() < state.term() || next.commit() < state.commit() || !sameVote) {
            throw Check.fail("%s does not follow %s", next, state);
        }
    }

    /**
     * Returns the log's current position as a {@link LastSyncedPosition}. All records up to that position must already be
     * durable.
     */
    private LastSyncedPosition mark(boolean atTheEnd) {
        return new LastSyncedPosition(
                segments.getLast().name(), writer.offset(), lastIndex, lastTerm, writer.checksum(), atTheEnd);
    }

    /**
     * Syncs the log if writing the given number of bytes would leave more than {@code maxBatchBytes} unsynced. Recovery
     * relies on that limit to distinguish a torn write from corruption.
     */
    private void keepWithinBatch(long bytes) throws IOException {
        if (writer.offset() - syncedOffset + bytes > options.maxBatchBytes()) {
            syncAll();
        }
    }

    private void flush() throws IOException {
        writer.flush();
        places.flushed(segments.getLast(), writer.offset());
    }

    private void syncAll() throws IOException {
        flush();
        syncFile(segments.getLast().file());
        requirePlace(segments.getLast());
        mustSync = false;
        durableSnapshotIndex = snapshotIndex;
        durableCommit = state.commit();
        housekeeping.noteSync(mark(false));
        boolean usedUp = preparedBytes > 0 && syncedOffset >= preparedBytes && housekeeping.isReady();
        if (usedUp || syncedOffset >= options.segmentBytes()) {
            cut();
        }
    }

    /**
     * Throws if the segment's file has been deleted. This check is needed because writes and syncs to a deleted file
     * still succeed. It runs at most once per {@link #PLACE_NANOS}.
     */
    private void requirePlace(WalSegment segment) throws IOException {
        long now = options.clock().nanoTime();
        // Also check the file if the time is unchanged. The default clock never advances, so the interval would never
        // elapse.
        if (now == placeSeenNanos || now - placeSeenNanos >= PLACE_NANOS) {
            placeSeenNanos = now;
            if (segment.isGone()) {
                throw new NoSuchFileException(segment.path().toString());
            }
        }
    }

    /** Syncs the current segment's file, to which all records must have been flushed. */
    private void syncFile(DiskFile file) throws IOException {
        long begin = options.clock().nanoTime();
        file.sync();
        long nanos = options.clock().nanoTime() - begin;
        syncs.incrementAndGet();
        options.observer().onSync(nanos, writer.offset() - syncedOffset, writer.records() - syncedRecords);
        syncedOffset = writer.offset();
        syncedRecords = writer.records();
    }

    /** Switches to the next segment. The current segment must be fully synced. */
    private void cut() throws IOException {
        long begin = options.clock().nanoTime();
        WalMaintenanceWorker.Spare spare = housekeeping.take();
        if (spare == null) {
            // The segment may be switched in the middle of a large write. The new segment therefore needs room for its
            // header, plus the space that was reserved for the rest of that write.
            long needed = LARGEST_HEAD_BYTES + Math.max(0, reservedBytes - syncedOffset);
            spare = createUnprepared(needed);
            if (spare == null) {
                // The disk is too full for a new segment, so keep appending to the current one. The segment will not
                // grow much, because hasSpace() returns false while the disk is this full, and the node then accepts no
                // new proposals.
                return;
            }
            preparedBytes = 0;
            reservedBytes = needed;
        } else {
            preparedBytes = options.segmentBytes();
            reservedBytes = preparedBytes;
        }
        boolean done = false;
        try {
            done = moveTo(spare);
            if (done) {
                options.observer().onSegmentCut(options.clock().nanoTime() - begin, segments.size());
            } else {
                disk.delete(spare.path());
            }
        } finally {
            if (!done) {
                SegmentDirectory.close(spare.file());
            }
        }
    }

    /**
     * Creates the next segment's file when no preallocated file is ready. Only the first {@code needed} bytes are
     * allocated and the rest is sparse, because filling the whole file would take too long. Returns null if the disk is
     * full.
     */
    private WalMaintenanceWorker.@Nullable Spare createUnprepared(long needed) throws IOException {
        if (disk.usableSpace(directory) < options.segmentBytes()) {
            return null;
        }
        WalMaintenanceWorker.Spare spare = null;
        try {
            spare = WalMaintenanceWorker.create(disk, directory.resolve(SegmentDirectory.UNPREPARED));
            SegmentDirectory.fillWithZeros(spare.file(), 0, needed);
            spare.file().truncate(Math.max(needed, options.segmentBytes()));
            return spare;
        } catch (IOException e) {
            if (spare != null) {
                SegmentDirectory.close(spare.file());
            }
            if (!isLackOfSpace(e)) {
                throw e;
            } else if (spare != null) {
                disk.delete(spare.path());
            }
            return null;
        }
    }

    /**
     * Makes a preallocated file the current segment. Returns false, and keeps the current segment, if the disk is too
     * full to rename the file.
     */
    private boolean moveTo(WalMaintenanceWorker.Spare spare) throws IOException {
        WalSegment full = segments.getLast();
        long end = syncedOffset;
        int checksum = writer.checksum();
        if (full.file().size() > syncedOffset) {
            full.file().truncate(syncedOffset);
        }
        writer.moveTo(spare.file(), 0, checksum);
        writer.fillPagesUpTo(preparedBytes);
        syncedOffset = 0;
        writer.writeChecksum();
        writer.write(RecordType.METADATA, arrayOrNull(metadata));
        if (!state.isEmpty()) {
            // Write the hard state at the start of each new segment, even if it is unchanged, because the older
            // segments that contain it may be deleted.
            writer.write(RecordType.STATE, StateRecordCodec.INSTANCE.encode(state));
        }
        writer.flush();
        syncFile(spare.file());
        SegmentName name = new SegmentName(full.name().sequence() + 1, lastIndex + 1);
        Path path = directory.resolve(name.fileName());
        try {
            disk.rename(spare.path(), path);
        } catch (IOException e) {
            // Only a full disk is recoverable here. After any other error, POSIX does not specify whether the file was
            // renamed.
            if (!saysNoSpace(e)) {
                throw e;
            }
            writer.moveTo(full.file(), end, checksum);
            syncedOffset = end;
            reservedBytes = end;
            preparedBytes = 0;
            return false;
        }
        disk.syncDirectory(directory);
        segments.addLast(new WalSegment(name, path, spare.file()));
        housekeeping.noteSync(mark(false));
        return true;
    }

    private StorageException poison(String what, IOException cause) {
        StorageException first =
                StorageExceptionFactory.failed(what, segments.getLast().path(), cause);
        if (segments.getLast().isGone()) {
            first = StorageExceptionFactory.gone(segments.getLast().path(), cause);
        } else if (isFull()) {
            first = new StorageException(
                    directory + " is on a full disk, and " + segments.getLast().path() + " cannot grow: "
                            + cause.getMessage() + ". Acknowledged writes are safe. Free at least "
                            + (options.lowSpaceBytes() + options.segmentBytes()) + " bytes, then restart the member",
                    cause);
        }
        failure = first;
        return first;
    }

    private boolean isFull() {
        try {
            return disk.usableSpace(directory) < options.maxBatchBytes();
        } catch (IOException e) {
            return false;
        }
    }

    /** Fails the log permanently after a bug or an out-of-memory error left a record half written. */
    private void poisonHalfWritten(Throwable cause) {
        failure = new StorageException(
                "a record of " + segments.getLast().path() + " was only partly written: " + cause
                        + ". Restart the member",
                cause);
    }

    static byte @Nullable [] arrayOrNull(@Nullable Bytes bytes) {
        return bytes == null ? null : bytes.array();
    }
}
