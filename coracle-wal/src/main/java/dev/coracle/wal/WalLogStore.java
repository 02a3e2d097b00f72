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
 * The log in etcd's files: a directory of segments named {@code sequence-index.wal}, each a chain of records. Holds one
 * group, as the format does.
 *
 * <p>Opening reads everything and refuses, with a {@link StorageException} that says where and what to do, whatever may
 * have been promised and is not there: damage before the last known sync (see {@link SyncedFile}) or in a segment that is
 * not the last, damage further before sound records than one batch reaches, an end below the commit index, a missing
 * segment, records that make no log. Damage behind all that is a torn tail, what a crash leaves of a batch that was never
 * synced: it is copied to {@code <segment>.broken}, cut off and reported ({@link #tornTail}).
 *
 * <p>The first failure of a write, a sync or a cut is final: every later call throws it again, and nothing is tried a
 * second time, because a system that failed to write a page may forget that it did.
 *
 * <p>A full disk is not a failure while somebody asks before he writes ({@link #makeRoom}): space is taken before it is
 * needed.
 *
 * <p>A hard state in which only the commit index is new is written by {@link #sync}, but does not make it wait for the
 * disk: the commit index is only a head start (Figure 2 counts it as volatile), and a crash of the process alone does
 * not lose it. The first one that commits a snapshot does wait, as the snapshot counts from then on.
 */
public final class WalLogStore implements LogStore {
    private static final Logger LOG = LoggerFactory.getLogger(WalLogStore.class);

    /** What the copy of a segment whose tail is cut ends with, and a snapshot that is damaged. */
    static final String BROKEN_SUFFIX = ".broken";

    /** How long a removed log may be written and acknowledged: looking takes a tenth of a short sync. */
    static final long PLACE_NANOS = 10_000_000;

    /** What must stay free on the disk when a segment grows beyond the space that was taken for it. */
    static final int GROWTH_RESERVE_BYTES = 64 << 10;

    /** What the head of a segment takes at most: a checksum, the metadata, a state. */
    private static final int LARGEST_HEAD_BYTES = 1024;

    private final Disk disk;
    private final Path directory;
    private final WalOptions options;
    private final @Nullable Bytes metadata;
    private final @Nullable TornTail tornTail;
    private final Housekeeping housekeeping;
    private final RecordWriter writer;
    private final EntryIndex places;
    private final List<EntryId> retainedTerms;

    /** The segments that may be needed, oldest first. */
    private final ArrayDeque<Segment> segments;

    private final AtomicLong syncs = new AtomicLong();
    private @Nullable Recovered recovered;
    private HardState state;
    private long lastIndex;
    private long lastTerm;

    /** The newest snapshot record, and the newest of those that are durable. */
    private long snapshotIndex;

    private long durableSnapshotIndex;
    private long durableCommit;

    /** The length of the segment at hand when it was opened or prepared; 0 if it was made on the spot. */
    private long preparedBytes;

    /**
     * Up to where the segment at hand certainly has its space, because this process has written there. A file's length
     * does not prove that: a segment that was made on the spot has a hole, and so may a copy of any segment.
     */
    private long reservedBytes;

    private boolean waitsForRoom;

    /** Up to where the segment at hand is durable, and whether what follows must be before anybody is told. */
    private long syncedOffset;

    private long syncedRecords;

    /** When the segment at hand was last seen in its place. */
    private long placeSeenNanos;

    private boolean mustSync;
    private boolean closed;
    private volatile @Nullable StorageException failure;

    WalLogStore(
            Disk disk,
            Path directory,
            WalOptions options,
            List<Segment> segments,
            ChainReader records,
            LogReplay replay,
            Recovered recovered)
            throws IOException {
        Segment last = segments.get(segments.size() - 1);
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
        this.housekeeping = new Housekeeping(disk, directory, options, mark(false));
    }

    /**
     * Opens a log, or creates it if its directory is empty or missing. It is locked until it is closed.
     *
     * @param disk where it is
     * @param directory its segments, and nothing else; may be a symbolic link or a mount point
     * @param snapshots the snapshots that its records speak of. What is damaged there is renamed to {@code .broken} if
     *     the log would need it, and what unfinished ones left is deleted.
     * @param options how it is written
     * @throws StorageException if it is in use, if the system refuses something, or if anything that may have been
     *     promised is not there
     */
    public static WalLogStore open(Disk disk, Path directory, FileSnapshotStore snapshots, WalOptions options)
            throws StorageException {
        return WalOpening.open(disk, directory, snapshots, options);
    }

    /** Durably records the recovered snapshot again, behind one whose reception was interrupted. A failure ends housekeeping. */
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

    /** What was cut off when the log was opened. */
    public Optional<TornTail> tornTail() {
        return Optional.ofNullable(tornTail);
    }

    /** The metadata at the head of each segment. */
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
                // Its segment was released and is closed.
                return List.of();
            }
            throw Damage.failed("read", directory, e);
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
     * <p>If a batch would become longer than {@link WalOptions#maxBatchBytes}, what there is of it is synced first.
     *
     * @throws IllegalArgumentException if an entry is longer than {@link #maxEntryBytes}, or if the group is not this one;
     *     nothing is written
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
                // A received snapshot is there once a durable state commits it, so that state cannot wait.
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
     * <p>There is room in the space that was taken for the segment at hand, in what can still be taken, or in
     * the next segment if that is prepared.
     */
    @Override
    public boolean makeRoom(long group, long bytes) throws StorageException {
        requireGroup(group);
        requireUsable();
        try {
            boolean room = hasRoom(bytes);
            if (!room && housekeeping.isReady() && bytes + LARGEST_HEAD_BYTES <= options.segmentBytes()) {
                Segment full = segments.getLast();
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
     * Takes the space for the next bytes by writing zeros, since others may take what is merely free. The zeros end with the
     * records' last page and are mostly overwritten before the next sync, so they add hardly any work for the disk.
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
                // On NFS the error may be that of those records, and their sync would not report it again.
                throw new IOException("the disk got full while records were not synced (" + e.getMessage() + ")", e);
            }
            return false;
        }
        reservedBytes = end;
        return true;
    }

    private boolean hasFree(long bytes) throws IOException {
        return disk.usableSpace(directory) - GROWTH_RESERVE_BYTES >= bytes;
    }

    /** Neither sign suffices alone: the text may be translated, and the disk may have room again by now. */
    private boolean isLackOfSpace(IOException e) throws IOException {
        return saysNoSpace(e) || !hasFree(0);
    }

    /** Java reports no error numbers. */
    private static boolean saysNoSpace(IOException e) {
        String text = String.valueOf(e.getMessage());
        // The second is what Windows says.
        return text.contains("No space left") || text.contains("not enough space on the disk");
    }

    private void noteRoom(boolean room, long bytes) {
        if (room == waitsForRoom) {
            waitsForRoom = !room;
            if (room) {
                LOG.info("{} has room again and goes on", directory);
            } else {
                LOG.warn(
                        "{} is on a full disk, and all space that was taken before is used up: nothing is acknowledged"
                                + " until at least {} bytes are free",
                        directory,
                        bytes + GROWTH_RESERVE_BYTES);
            }
        }
    }

    /** What {@link WalOptions#maxBatchBytes} leaves for data and context. */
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
        // The snapshot's record stands in the segment before the first one that is named at or above it, or behind.
        int keepFrom = -1;
        int position = 0;
        for (Segment segment : segments) {
            if (segment.name().index() >= index) {
                break;
            }
            keepFrom = position++;
        }
        int count = Math.min(keepFrom, segments.size() - 2);
        List<Segment> superfluous = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            superfluous.add(segments.removeFirst());
        }
        // First, so that whoever finds one of them closed finds here why.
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

    /** Makes everything durable, unless something failed before, and gives up the locks. */
    @Override
    public void close() throws StorageException {
        if (closed) {
            return;
        }
        closed = true;
        SyncedMark last = null;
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

    /** Nothing is written that opening would refuse. Returns the most bytes that the entries' records take. */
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

    /** The place at hand, up to where all is durable. */
    private SyncedMark mark(boolean atTheEnd) {
        return new SyncedMark(
                segments.getLast().name(), writer.offset(), lastIndex, lastTerm, writer.checksum(), atTheEnd);
    }

    /** Keeps what is between two syncs within the limit by which opening tells a torn tail from corruption. */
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
     * Makes sure, at the latest {@link #PLACE_NANOS} after the last time, that what was synced can be found: of a file that
     * somebody has removed nothing fails.
     */
    private void requirePlace(Segment segment) throws IOException {
        long now = options.clock().nanoTime();
        // By a clock that stands still, as the default one does, it is always time.
        if (now == placeSeenNanos || now - placeSeenNanos >= PLACE_NANOS) {
            placeSeenNanos = now;
            if (segment.isGone()) {
                throw new NoSuchFileException(segment.path().toString());
            }
        }
    }

    /** Makes durable what was written, all of which the file at hand has. */
    private void syncFile(DiskFile file) throws IOException {
        long begin = options.clock().nanoTime();
        file.sync();
        long nanos = options.clock().nanoTime() - begin;
        syncs.incrementAndGet();
        options.observer().onSync(nanos, writer.offset() - syncedOffset, writer.records() - syncedRecords);
        syncedOffset = writer.offset();
        syncedRecords = writer.records();
    }

    /** Begins the next segment. Everything in this one is durable. */
    private void cut() throws IOException {
        long begin = options.clock().nanoTime();
        Housekeeping.Spare spare = housekeeping.take();
        if (spare == null) {
            // A long write is synced in parts, and its rest was promised room.
            long needed = LARGEST_HEAD_BYTES + Math.max(0, reservedBytes - syncedOffset);
            spare = createUnprepared(needed);
            if (spare == null) {
                // This segment grows instead, while hasSpace() holds new proposals back.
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

    /** Makes a segment that has its length, but space for the needed bytes alone: more would take too long. Null without room. */
    private Housekeeping.@Nullable Spare createUnprepared(long needed) throws IOException {
        if (disk.usableSpace(directory) < options.segmentBytes()) {
            return null;
        }
        Housekeeping.Spare spare = null;
        try {
            spare = Housekeeping.create(disk, directory.resolve(SegmentDirectory.UNPREPARED));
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

    /** Returns false, and stays in the old segment, if the disk has no room for the new one's name. */
    private boolean moveTo(Housekeeping.Spare spare) throws IOException {
        Segment full = segments.getLast();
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
            // Always, also if this process stored none: the segments that hold it may be purged.
            writer.write(RecordType.STATE, StateRecordCodec.INSTANCE.encode(state));
        }
        writer.flush();
        syncFile(spare.file());
        SegmentName name = new SegmentName(full.name().sequence() + 1, lastIndex + 1);
        Path path = directory.resolve(name.fileName());
        try {
            disk.rename(spare.path(), path);
        } catch (IOException e) {
            // After an I/O error, POSIX leaves open whether the file was renamed.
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
        segments.addLast(new Segment(name, path, spare.file()));
        housekeeping.noteSync(mark(false));
        return true;
    }

    private StorageException poison(String what, IOException cause) {
        StorageException first = Damage.failed(what, segments.getLast().path(), cause);
        if (segments.getLast().isGone()) {
            first = Damage.gone(segments.getLast().path(), cause);
        } else if (isFull()) {
            first = new StorageException(
                    directory + " is on a full disk, and " + segments.getLast().path() + " cannot grow: "
                            + cause.getMessage() + ". What was acknowledged is safe. Free at least "
                            + (options.lowSpaceBytes() + options.segmentBytes()) + " bytes, then start again",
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

    /** A bug, or no memory, in the middle of a record: nothing may be written behind it. */
    private void poisonHalfWritten(Throwable cause) {
        failure = new StorageException(
                "a record of " + segments.getLast().path() + " was written by half: " + cause + ". Start again", cause);
    }

    static byte @Nullable [] arrayOrNull(@Nullable Bytes bytes) {
        return bytes == null ? null : bytes.array();
    }
}
