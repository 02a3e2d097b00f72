package dev.coracle.internal.state.machine;

import dev.coracle.internal.foundation.bytes.ByteReader;
import dev.coracle.internal.foundation.bytes.ByteReader.MalformedException;
import dev.coracle.internal.foundation.bytes.ByteWriter;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A rolling hash over all applied log entries, which is used to detect members that have applied different entries. The
 * hash covers the index, term and data of each non-empty entry, and each configuration change. Members that applied the
 * same entries have the same hash at the same index. Once two members' hashes differ they stay different, unless one
 * restores the other's snapshot. Results are not covered, because followers would have to encode each of them.
 *
 * <p>Only the applier thread adds entries. Any thread may read the hash at one of the last {@link #HISTORY_SIZE}
 * indexes, or at an index that was registered with {@link #watch}. The hash at an empty entry equals the hash at the
 * previous index.
 */
public final class AppliedEntryHashChain {
    /**
     * The number of recent log indexes for which the rolling hash of the applied entries is kept. Each takes eight
     * bytes.
     */
    static final int HISTORY_SIZE = 8_192;

    private static final int INITIAL_HISTORY_SIZE = 64;

    private static final int ENTRY = 1;
    private static final int CONFIGURATION = 2;
    private static final int UNCERTAIN_ENTRY = 3;
    private static final int SKIPPED_ENTRY = 4;

    /**
     * The value of the rolling hash at one log index.
     *
     * @param origin the log index at which hashing started. This is 0, unless the member restored a snapshot that had
     *     no hash. Hashes with different origins cannot be compared
     * @param index the last index that was hashed
     * @param hash the hash at that index
     */
    public record Point(long origin, long index, int hash) {
        static final Point BEGIN = new Point(0, 0, 0);

        void write(ByteWriter out) {
            out.int64(origin).int64(index).int32(hash);
        }

        static Point read(ByteReader in) throws MalformedException {
            Point point = new Point(in.int64("origin"), in.int64("index"), in.int32("hash"));
            ByteReader.require(
                    point.origin >= 0 && point.origin <= point.index,
                    "origin",
                    point.origin + " must be from 0 to index " + point.index);
            return point;
        }
    }

    private final CRC32C checksum = new CRC32C();
    private final ByteBuffer header = ByteBuffer.allocate(2 * Long.BYTES + Integer.BYTES + 1);

    /**
     * A ring buffer of recent hashes. Each slot packs the low 32 bits of a log index (upper half) and that index's hash
     * (lower half). The buffer grows up to {@link #HISTORY_SIZE} slots, and only then are old slots overwritten.
     */
    private volatile AtomicLongArray recent = new AtomicLongArray(INITIAL_HISTORY_SIZE);

    /**
     * The rolling hash of all entries applied so far. It needs no synchronization, because it is written before
     * {@link #index}, whose write makes it visible to other threads.
     */
    private int hash;

    private final AtomicLong index = new AtomicLong();

    /**
     * The point at which this member's rolling hash of applied entries starts. After a reset, it holds the hash that
     * was taken from a snapshot or from the leader.
     */
    private volatile Point first = Point.BEGIN;

    /**
     * A sequence lock that lets readers detect a concurrent reset of the hash. It is incremented before and after each
     * reset, so it is odd during one.
     */
    private final AtomicInteger restoreSequence = new AtomicInteger();

    /**
     * A future log index at which the rolling hash of the applied entries will be saved in {@link #watchedPoint}. The
     * saved hash stays available after it has left the ring buffer of recent hashes.
     */
    private final AtomicLong watchedIndex = new AtomicLong(Long.MAX_VALUE);

    private volatile @Nullable Point watchedPoint;

    /**
     * The leader's hash of the applied entries at some log index, or null. This member adopts the hash as its own when
     * it reaches that index. This is needed if the two members started hashing at different indexes, because their
     * hashes could otherwise never be compared.
     */
    private volatile @Nullable Point successor;

    /** Returns the log index at which the rolling hash of the applied entries starts. */
    long origin() {
        return first.origin;
    }

    /** Returns the index of the last log entry that the rolling hash covers. */
    long index() {
        return index.get();
    }

    /** Adds an applied log entry to the running hash. Must be called on the thread that applies entries. */
    void add(long newIndex, long term, byte[] data) {
        add(newIndex, term, ENTRY, data);
    }

    /**
     * Hashes an entry that other members may apply differently, because they may have expired different client
     * sessions; see {@link ClientSessionTable#isExpiryUncertain}. The hash differs from the one that {@code add} would
     * produce. A divergence is therefore reported unless all members treat the entry alike. Must be called on the state
     * machine's thread.
     */
    void addUncertain(long newIndex, long term, byte[] data) {
        add(newIndex, term, UNCERTAIN_ENTRY, data);
    }

    /**
     * Adds an entry whose command this member has skipped instead of applying it. From then on, this member's hash
     * differs from the hash of any member that applied the command. Must be called on the applier thread.
     */
    void addSkipped(long newIndex, long term, byte[] data) {
        add(newIndex, term, SKIPPED_ENTRY, data);
    }

    /** Adds a configuration change to the running hash. Must be called on the thread that applies entries. */
    void addConfiguration(long newIndex, byte[] change) {
        add(newIndex, 0, CONFIGURATION, change);
    }

    private void add(long newIndex, long term, int kind, byte[] data) {
        Point adopted = successor;
        if (adopted != null && newIndex > adopted.index) {
            successor = null;
            if (index() <= adopted.index) {
                restore(adopted);
            }
        }
        long target = watchedIndex.get();
        if (newIndex > target) {
            saveWatched(target);
        }
        header.clear();
        header.putInt(hash).putLong(newIndex).putLong(term).put((byte) kind);
        checksum.reset();
        checksum.update(header.array());
        checksum.update(data);
        hash = (int) checksum.getValue();
        while (recent.length() < HISTORY_SIZE && newIndex - first.index >= recent.length()) {
            grow();
        }
        publish(newIndex);
    }

    private void grow() {
        AtomicLongArray larger = new AtomicLongArray(2 * recent.length());
        for (long i = first.index; i <= index(); i++) {
            larger.setPlain(position(larger, i), recent.getPlain(position(recent, i)));
        }
        recent = larger;
    }

    private static int position(AtomicLongArray ring, long index) {
        return (int) index & (ring.length() - 1);
    }

    /**
     * Saves the current rolling hash for the log index {@code target}, as an earlier call of {@code watch} has
     * requested. Called just before a later entry is hashed. Saves nothing if the hash already includes entries after
     * {@code target}.
     */
    private void saveWatched(long target) {
        if (index() <= target) {
            watchedPoint = new Point(first.origin, target, hash);
        }
        watchedIndex.compareAndSet(target, Long.MAX_VALUE);
    }

    private void publish(long newIndex) {
        AtomicLongArray ring = recent;
        ring.setRelease(position(ring, newIndex), slot(newIndex, hash));
        index.setRelease(newIndex);
    }

    private static long slot(long index, int hash) {
        return index << 32 | (hash & 0xffff_ffffL);
    }

    /**
     * Returns the latest hash of the applied entries and its log index, to be stored in a snapshot. Must be called on
     * the state machine's thread.
     */
    public Point end() {
        return new Point(first.origin, index(), hash);
    }

    /**
     * Restarts the rolling hash of the applied entries from a value that came from a snapshot or from the leader. Must
     * be called on the state machine's thread.
     */
    void restore(Point point) {
        AtomicLongArray empty = new AtomicLongArray(INITIAL_HISTORY_SIZE);
        restoreSequence.incrementAndGet();
        watchedIndex.set(Long.MAX_VALUE);
        watchedPoint = null;
        recent = empty;
        hash = point.hash;
        publish(point.index);
        first = point;
        restoreSequence.incrementAndGet();
    }

    /**
     * Returns how many times the hash chain has been reset. Comparisons with other members' hashes from before a reset
     * are no longer valid.
     */
    int restores() {
        return restoreSequence.get() / 2;
    }

    /**
     * Returns the hash of the entries up to a log index, or null if that hash is no longer kept or the index has not
     * been applied yet.
     */
    @Nullable
    Point at(long target) {
        int sequence = restoreSequence.get();
        Point begin = first;
        long end = index();
        if (sequence % 2 != 0 || target > end) {
            return null;
        }
        Point found = watchedPoint;
        if (found != null && found.index == target) {
            return found;
        }
        AtomicLongArray ring = recent;
        for (long i = target; i >= Math.max(begin.index, end - HISTORY_SIZE + 1) && i > 0; i--) {
            long slot = ring.getAcquire(position(ring, i));
            if ((int) (slot >>> 32) == (int) i) {
                // The state machine's thread may have restored a snapshot or wrapped around the ring buffer during this
                // search. In either case, the slot that was found cannot be trusted.
                boolean valid = restoreSequence.get() == sequence && i > index() - HISTORY_SIZE;
                return valid ? new Point(begin.origin, target, (int) slot) : null;
            }
        }
        return null;
    }

    /**
     * Requests that the hash at the future log index {@code target} be saved when that index is reached. The saved hash
     * stays available even after it has left the history of recent hashes. Only one index can be watched at a time.
     * Thread-safe.
     */
    void watch(long target) {
        watchedIndex.set(target);
    }

    /**
     * Arranges for this member to replace its own hash of the applied entries with the leader's when it reaches the log
     * index of {@code leaderPoint}. This is used when this member and the leader started hashing at different indexes,
     * and makes their later hashes comparable. Thread-safe.
     */
    void follow(Point leaderPoint) {
        if (successor == null && leaderPoint.index >= index()) {
            successor = leaderPoint;
        }
    }
}
