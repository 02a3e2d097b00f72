package dev.coracle.wal.internal;

import dev.coracle.node.Agent;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import dev.coracle.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The write-ahead log's background worker. It preallocates the next segment file, deletes obsolete segments, and
 * records the position of the last sync in a separate file. Each iteration handles one chunk or one file.
 *
 * <p>The next segment is filled with zeros in advance, so that later syncs need not allocate disk blocks. An obsolete
 * segment's file is reused if possible, because allocating and freeing blocks slows down the log's syncs. The sync
 * position is recorded after each segment switch, and otherwise once a second.
 *
 * <p>A failure is not fatal and is retried later, because none of this work affects acknowledged data.
 */
public final class WalMaintenanceWorker implements Agent {
    /** An open, locked file that will become the log's next segment. */
    public record Spare(Path path, DiskFile file) {}

    private static final Logger LOG = LoggerFactory.getLogger(WalMaintenanceWorker.class);

    /**
     * The number of bytes written and synced at a time when a segment is preallocated. It is small, because the log's
     * own syncs may have to wait for it.
     */
    private static final int CHUNK_BYTES = 256 << 10;

    /**
     * The number of zero bytes to write between syncs of the preallocated segment while the log is under heavy load.
     * The step can be larger than usual, because the log's own syncs are then large and slow anyway.
     */
    private static final int BUSY_SYNC_BYTES = 4 * CHUNK_BYTES;

    private static final long RETRY_NANOS = 1_000_000_000;

    /**
     * The interval at which the position of the log's last sync is recorded on disk. It is also recorded after each
     * segment switch.
     */
    public static final long MARK_NANOS = 1_000_000_000;

    /**
     * The number of temporary names for preallocated segment files. Two are needed because the next file is created
     * while the previous one may not have been renamed yet.
     */
    private static final int NAMES = 2;

    private final Disk disk;
    private final Path directory;
    private final WalOptions options;
    private final ByteBuffer zeros;

    private final AtomicReference<@Nullable Spare> ready = new AtomicReference<>();

    /** The segments that are no longer needed and are waiting to be deleted, oldest first. */
    private final ConcurrentLinkedQueue<WalSegment> released = new ConcurrentLinkedQueue<>();

    private volatile long usableBytes;
    private volatile Runnable wakeUp = () -> {};

    /**
     * The file of an obsolete segment that will be reused as the next segment, or null. It is renamed to its old name
     * plus {@code .tmp}. It must not get one of the usual names {@code 0.tmp} and {@code 1.tmp}, because etcd assumes
     * that those files are empty.
     */
    private @Nullable Path reusable;

    private @Nullable Spare filling;

    /** The number of bytes that have been zeroed so far in the segment file that is being preallocated. */
    private long filled;

    /**
     * The target length of the segment file that is being preallocated. It exceeds the configured segment size if a
     * reused file was already longer.
     */
    private long wanted;

    /** The disk space, in bytes, that has been preallocated so far for the next segment file. */
    private volatile long allocated;

    private int nextName;
    private boolean waiting;
    private boolean spacious = true;

    /** The position of the log's last sync, as reported by the writer. */
    private volatile LastSyncedPosition synced;

    private volatile boolean largeSyncs;

    /**
     * The sync position that was last recorded on disk. The next field, {@code marks}, is the file that stores it, or
     * null once a write to that file has failed.
     */
    private LastSyncedPosition written;

    private @Nullable SyncPositionFile marks;
    private boolean markedBefore;
    private long nextMarkNanos;
    private long retryNanos;
    private boolean closed;

    /**
     * Creates the worker for a log that is durable up to the position {@code mark}, and records that position on disk.
     */
    public WalMaintenanceWorker(Disk disk, Path directory, WalOptions options, LastSyncedPosition mark)
            throws IOException {
        this.disk = disk;
        this.directory = directory;
        this.options = options;
        this.synced = mark;
        this.written = mark;
        this.zeros = ByteBuffer.allocateDirect((int) Math.min(CHUNK_BYTES, options.segmentBytes()));
        this.usableBytes = disk.usableSpace(directory);
        this.marks = SyncPositionFile.begin(disk, directory, mark);
    }

    @Override
    public String name() {
        return "wal-housekeeping";
    }

    @Override
    public void onWork(Runnable newWakeUp) {
        wakeUp = newWakeUp;
    }

    /**
     * Checks whether the free disk space would still be at least {@code lowSpaceBytes} after the next segment has been
     * preallocated. Any thread may call this.
     */
    public boolean hasSpace() {
        long needed = options.lowSpaceBytes() + (ready.get() == null ? options.segmentBytes() - allocated : 0);
        return usableBytes >= needed;
    }

    public long usableBytes() {
        return usableBytes;
    }

    /** Checks whether the next segment has been prepared. */
    public boolean isReady() {
        return ready.get() != null;
    }

    /** Records the position up to which the log is durable. Call this only after the sync has completed. */
    public void noteSync(LastSyncedPosition mark) {
        boolean cut = !mark.segment().equals(synced.segment());
        largeSyncs = cut ? largeSyncs : mark.offset() - synced.offset() >= CHUNK_BYTES;
        synced = mark;
        if (cut) {
            wakeUp.run();
        }
    }

    /** Hands the prepared segment over to the caller, or returns null if none is ready. */
    @Nullable
    public Spare take() {
        Spare spare = ready.getAndSet(null);
        wakeUp.run();
        return spare;
    }

    /** Schedules a segment for deletion, and takes ownership of its open file. Segments must be passed oldest first. */
    public void delete(WalSegment segment) {
        released.add(segment);
        wakeUp.run();
    }

    @Override
    public synchronized int doWork(long nowNanos) {
        if (closed) {
            return 0;
        }
        int marked = maybeMark(nowNanos);
        if (waiting && nowNanos - retryNanos < 0) {
            return marked;
        }
        try {
            waiting = false;
            usableBytes = disk.usableSpace(directory);
            int work = prepare() + purge();
            noteSpace();
            return marked + work;
        } catch (IOException e) {
            LOG.warn("cannot prepare or purge segments in {}, trying again in a second: {}", directory, e.toString());
            dropFilling();
            waiting = true;
            retryNanos = nowNanos + RETRY_NANOS;
            return marked;
        }
    }

    private int maybeMark(long nowNanos) {
        LastSyncedPosition newest = synced;
        if (marks == null || newest.equals(written)) {
            return 0;
        }
        if (markedBefore && newest.segment().equals(written.segment()) && nowNanos - nextMarkNanos < 0) {
            return 0;
        }
        markedBefore = true;
        nextMarkNanos = nowNanos + MARK_NANOS;
        mark(newest);
        return 1;
    }

    /**
     * Records on disk the position up to which the log is synced. If that fails, no further positions are recorded. The
     * failure is not fatal, because the position only helps to detect corruption at the next start.
     */
    private void mark(LastSyncedPosition mark) {
        SyncPositionFile file = marks;
        if (file == null) {
            return;
        }
        try {
            file.write(mark);
            written = mark;
        } catch (IOException e) {
            LOG.warn("cannot write {} any more: {}", SyncPositionFile.pathOf(directory), e.toString());
            file.close();
            marks = null;
        }
    }

    /**
     * Stops this worker when the log closes.
     *
     * @param last the final synced position to record on disk, or null if the log has failed
     */
    public synchronized void close(@Nullable LastSyncedPosition last) {
        closed = true;
        if (last != null) {
            mark(last);
        }
        if (marks != null) {
            marks.close();
            marks = null;
        }
        dropFilling();
        Spare spare = ready.getAndSet(null);
        if (spare != null) {
            drop(spare);
        }
        if (reusable != null) {
            delete(reusable);
            reusable = null;
        }
        SegmentDirectory.closeAll(released);
        released.clear();
    }

    /** Logs once when disk space runs out, and once when it is available again. */
    private void noteSpace() {
        boolean now = hasSpace();
        if (spacious && !now) {
            LOG.warn(
                    "the disk of {} is nearly full, {} bytes are left: pending writes continue, but new"
                            + " proposals are refused until there is space for a segment of {} bytes and {} bytes more",
                    directory,
                    usableBytes,
                    options.segmentBytes(),
                    options.lowSpaceBytes());
        } else if (now && !spacious) {
            LOG.info("the disk of {} has free space again, {} bytes", directory, usableBytes);
        }
        spacious = now;
    }

    private int prepare() throws IOException {
        if (ready.get() != null) {
            return 0;
        }
        Spare spare = filling;
        if (spare == null) {
            beginFilling();
            return filling == null ? 0 : 1;
        }
        long left = wanted - filled;
        if (left > 0) {
            int length = (int) Math.min(zeros.capacity(), left);
            spare.file().write(zeros.clear().limit(length), filled);
            if (length < left && (!largeSyncs || (filled + length) % BUSY_SYNC_BYTES == 0)) {
                spare.file().sync();
            }
            filled += length;
            allocated = Math.min(Math.max(allocated, filled), options.segmentBytes());
        } else {
            spare.file().sync();
            filling = null;
            ready.set(spare);
            allocated = 0;
            options.observer().onSegmentPrepared();
        }
        return 1;
    }

    private void beginFilling() throws IOException {
        Path old = reusable;
        long size = 0;
        if (old != null) {
            reusable = null;
            filling = reuse(old);
            size = filling.file().size();
        } else if (isRoomy()) {
            // Truncate the file. Otherwise, data left by a crash would follow the new segment's records.
            filling = create(disk, directory.resolve(nextName + SegmentDirectory.TEMPORARY_SUFFIX));
            nextName = (nextName + 1) % NAMES;
        }
        filled = 0;
        wanted = Math.max(size, options.segmentBytes());
        allocated = Math.min(size, options.segmentBytes());
    }

    private Spare reuse(Path old) throws IOException {
        try {
            return lock(disk, old, Disk.Mode.WRITE);
        } catch (IOException e) {
            delete(old);
            throw e;
        }
    }

    private boolean isRoomy() {
        return usableBytes >= options.segmentBytes() + options.lowSpaceBytes();
    }

    private int purge() throws IOException {
        if (reusable != null && !isRoomy()) {
            disk.delete(reusable);
            reusable = null;
            return 1;
        }
        WalSegment oldest = released.peek();
        // Do not delete the segment that contains the last recorded sync position. Recovery needs that segment to
        // verify the position.
        if (oldest == null || (marks != null && !isBefore(oldest.name(), written.segment()))) {
            return 0;
        }
        // Delete or rename the segment while it is still locked. Sync the directory before removing the next one, so
        // that a crash cannot leave a gap in the sequence of segments.
        Path kept = directory.resolve(oldest.name().fileName() + SegmentDirectory.TEMPORARY_SUFFIX);
        if (disk.exists(oldest.path())) {
            if (reusable == null && isRoomy()) {
                disk.rename(oldest.path(), kept);
            } else {
                disk.delete(oldest.path());
            }
        }
        disk.syncDirectory(directory);
        released.remove();
        // Close the file, so that a concurrent reader gets an error instead of reused bytes.
        oldest.file().close();
        // Look for the renamed file on disk, even if this call did not rename it. An earlier call may have renamed the
        // file and then failed before recording it as reusable.
        if (disk.exists(kept)) {
            reusable = kept;
        }
        options.observer().onSegmentPurged();
        return 1;
    }

    private static boolean isBefore(SegmentName first, SegmentName second) {
        return Long.compareUnsigned(first.sequence(), second.sequence()) < 0;
    }

    private void dropFilling() {
        if (filling != null) {
            drop(filling);
            filling = null;
            allocated = 0;
        }
    }

    private void drop(Spare spare) {
        SegmentDirectory.close(spare.file());
        delete(spare.path());
    }

    private void delete(Path path) {
        try {
            disk.delete(path);
        } catch (IOException e) {
            LOG.warn("cannot delete {}, which is no longer needed: {}", path, e.toString());
        }
    }

    /** Creates an empty file and locks it. */
    public static Spare create(Disk disk, Path path) throws IOException {
        return lock(disk, path, Disk.Mode.CREATE_OR_TRUNCATE);
    }

    private static Spare lock(Disk disk, Path path, Disk.Mode mode) throws IOException {
        DiskFile file = disk.open(path, mode);
        boolean locked = false;
        try {
            locked = file.tryLock();
        } finally {
            if (!locked) {
                SegmentDirectory.close(file);
            }
        }
        if (!locked) {
            throw new IOException(path + " is locked by another process");
        }
        return new Spare(path, file);
    }
}
