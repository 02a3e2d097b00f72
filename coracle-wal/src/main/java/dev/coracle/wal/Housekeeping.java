package dev.coracle.wal;

import dev.coracle.node.Agent;
import dev.coracle.node.Disk;
import dev.coracle.node.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log's background worker, which preallocates the next segment, deletes released segments, and writes the sync
 * mark. Each iteration handles one chunk or one file.
 *
 * <p>The next segment is filled with zeros, so that syncing it later allocates no blocks. It reuses a released segment
 * if possible, because allocating and freeing blocks delays the log's syncs. The sync mark is written after each
 * segment switch and otherwise once a second, so that appends never wait for it.
 *
 * <p>Failures are retried later and are not fatal, because no acknowledged data is involved. Without a prepared segment
 * the log creates one itself, and an undeleted segment only wastes space.
 */
final class Housekeeping implements Agent {
    /** A locked file that will become the next segment. It is filled with zeros if this worker prepared it. */
    record Spare(Path path, DiskFile file) {}

    private static final Logger LOG = LoggerFactory.getLogger(Housekeeping.class);

    /**
     * The number of bytes written and synced per step. It is small, because the log's own syncs may have to wait for
     * it.
     */
    private static final int CHUNK_BYTES = 256 << 10;

    /**
     * The number of bytes synced per step while the log's own syncs are at least a chunk large, and so are slow anyway.
     */
    private static final int BUSY_SYNC_BYTES = 4 * CHUNK_BYTES;

    private static final long RETRY_NANOS = 1_000_000_000;

    /** The interval at which the sync mark is written while the log stays in one segment. */
    static final long MARK_NANOS = 1_000_000_000;

    /**
     * The number of temporary file names. Spare files alternate between 0 and 1, because one is being activated while
     * the next is created.
     */
    private static final int NAMES = 2;

    private final Disk disk;
    private final Path directory;
    private final WalOptions options;
    private final ByteBuffer zeros;

    private final AtomicReference<@Nullable Spare> ready = new AtomicReference<>();

    /** Released segments, oldest first; bounded by the number of segments. */
    private final ConcurrentLinkedQueue<Segment> released = new ConcurrentLinkedQueue<>();

    private volatile long usableBytes;
    private volatile Runnable wakeUp = () -> {};

    /**
     * A released segment that will be reused as the next one. It keeps its name plus a suffix, so that it collides with
     * no other file, and so that etcd does not assume that it is empty, as it does for the files named 0 and 1.
     */
    private @Nullable Path reusable;

    private @Nullable Spare filling;

    /** The number of bytes of {@link #filling} that have been zeroed. */
    private long filled;

    /** The target length of {@link #filling}, which exceeds the segment size if a reused file was already longer. */
    private long wanted;

    /** The number of bytes that are already allocated for {@link #filling}. */
    private volatile long allocated;

    private int nextName;
    private boolean waiting;
    private boolean spacious = true;

    /** The position of the log's last sync, as reported by the writer. */
    private volatile SyncedMark synced;

    private volatile boolean largeSyncs;

    /** The last sync mark that was written. The file below becomes null after a failed write. */
    private SyncedMark written;

    private @Nullable SyncedFile marks;
    private boolean markedBefore;
    private long nextMarkNanos;
    private long retryNanos;
    private boolean closed;

    /** Creates the worker for a log that is durable up to {@code mark}, and writes that mark before it returns. */
    Housekeeping(Disk disk, Path directory, WalOptions options, SyncedMark mark) throws IOException {
        this.disk = disk;
        this.directory = directory;
        this.options = options;
        this.synced = mark;
        this.written = mark;
        this.zeros = ByteBuffer.allocateDirect((int) Math.min(CHUNK_BYTES, options.segmentBytes()));
        this.usableBytes = disk.usableSpace(directory);
        this.marks = SyncedFile.begin(disk, directory, mark);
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
     * Checks whether there is space for the next segment in addition to the low-space threshold. May be called from any
     * thread.
     */
    boolean hasSpace() {
        long needed = options.lowSpaceBytes() + (ready.get() == null ? options.segmentBytes() - allocated : 0);
        return usableBytes >= needed;
    }

    long usableBytes() {
        return usableBytes;
    }

    /** Checks whether the next segment has been prepared. */
    boolean isReady() {
        return ready.get() != null;
    }

    /** Records the position up to which the log is durable. Call this only after the sync has completed. */
    void noteSync(SyncedMark mark) {
        boolean cut = !mark.segment().equals(synced.segment());
        largeSyncs = cut ? largeSyncs : mark.offset() - synced.offset() >= CHUNK_BYTES;
        synced = mark;
        if (cut) {
            wakeUp.run();
        }
    }

    /** Hands the prepared segment over to the caller, or returns null if none is ready. */
    @Nullable
    Spare take() {
        Spare spare = ready.getAndSet(null);
        wakeUp.run();
        return spare;
    }

    /** Schedules a segment for deletion, and takes ownership of its open file. Segments must be passed oldest first. */
    void delete(Segment segment) {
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
        SyncedMark newest = synced;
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
     * Writes a sync mark. On failure, marks are no longer written, which only weakens the corruption check at the next
     * start.
     */
    private void mark(SyncedMark mark) {
        SyncedFile file = marks;
        if (file == null) {
            return;
        }
        try {
            file.write(mark);
            written = mark;
        } catch (IOException e) {
            LOG.warn("cannot write {} any more: {}", SyncedFile.pathOf(directory), e.toString());
            file.close();
            marks = null;
        }
    }

    /**
     * Stops this worker when the log closes.
     *
     * @param last the final sync mark, or null if the log has failed
     */
    synchronized void close(@Nullable SyncedMark last) {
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
                    "the disk of {} is nearly full, {} bytes are left: what is under way goes on, new proposals are"
                            + " refused until there is room for a segment of {} bytes and {} bytes more",
                    directory,
                    usableBytes,
                    options.segmentBytes(),
                    options.lowSpaceBytes());
        } else if (now && !spacious) {
            LOG.info("the disk of {} has room again, {} bytes", directory, usableBytes);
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
        Segment oldest = released.peek();
        // Keep the segment that the sync mark refers to, or the mark would be useless after a crash.
        if (oldest == null || (marks != null && !isBefore(oldest.name(), written.segment()))) {
            return 0;
        }
        // Remove the segment's name while it is still locked, and sync before the next removal, so that a crash leaves
        // no gap.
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
        // The file may also remain from an earlier attempt that failed after the rename.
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
            LOG.warn("cannot delete {}, which is of no use any more: {}", path, e.toString());
        }
    }

    /** Creates an empty file and locks it. */
    static Spare create(Disk disk, Path path) throws IOException {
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
