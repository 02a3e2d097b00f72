package dev.coracle.internal.state;

import dev.coracle.internal.bytes.ByteReader;
import dev.coracle.internal.bytes.ByteReader.MalformedException;
import dev.coracle.internal.bytes.ByteWriter;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A rolling hash over everything applied: the index, term and data of each non-empty entry, and each configuration
 * change. Members that applied the same entries have the same hash at the same index. Once two hashes differ they stay
 * different, unless one member restores the other's snapshot.
 *
 * <p>Only the applier thread adds. Any thread may read the hash at the last {@link #HISTORY_SIZE} indexes, or at a
 * watched one. An index that adds nothing, such as an empty entry's, has the hash of the previous index.
 */
public final class AppliedEntryHashChain {
    /** The number of recent indexes whose hashes are kept, at eight bytes each. */
    static final int HISTORY_SIZE = 8_192;

    private static final int INITIAL_HISTORY_SIZE = 64;

    private static final int ENTRY = 1;
    private static final int CONFIGURATION = 2;
    private static final int UNCERTAIN_ENTRY = 3;
    private static final int SKIPPED_ENTRY = 4;

    /**
     * The value of the rolling hash at one index.
     *
     * @param origin the index at which hashing started: 0, or that of a restored snapshot that had no hash; hashes with
     *     different origins cannot be compared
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
     * A ring buffer of recent hashes. Each slot holds the low 32 bits of an index in its upper half, and the hash in
     * its lower half. The buffer grows instead of overwriting slots until it has {@link #HISTORY_SIZE} slots.
     */
    private volatile AtomicLongArray recent = new AtomicLongArray(INITIAL_HISTORY_SIZE);

    /** The latest hash. Written before {@link #index}, which publishes it. */
    private int hash;

    private final AtomicLong index = new AtomicLong();

    /** The lowest index with a known hash, and the chain's origin. */
    private volatile Point first = Point.BEGIN;

    /** A sequence lock: incremented before and after a restore, so it is odd during one. */
    private final AtomicInteger restoreSequence = new AtomicInteger();

    /**
     * A future index whose hash will be saved in {@link #watchedPoint}, so that it stays available after it leaves the
     * ring buffer.
     */
    private final AtomicLong watchedIndex = new AtomicLong(Long.MAX_VALUE);

    private volatile @Nullable Point watchedPoint;

    /**
     * A leader's hash with a different origin, which this chain adopts when it reaches that hash's index. Null if there
     * is none.
     */
    private volatile @Nullable Point successor;

    /** Returns the index at which hashing started. */
    long origin() {
        return first.origin;
    }

    /** Returns the last index that was hashed. */
    long index() {
        return index.get();
    }

    /** Adds an entry. Applier thread only. */
    void add(long newIndex, long term, byte[] data) {
        add(newIndex, term, ENTRY, data);
    }

    /**
     * Adds an entry that is applied while {@link ClientSessionTable#isExpiryUncertain}. Members whose codecs failed the same way
     * keep equal hashes; a member whose codec alone failed is detected as diverged. Applier thread only.
     */
    void addUncertain(long newIndex, long term, byte[] data) {
        add(newIndex, term, UNCERTAIN_ENTRY, data);
    }

    /**
     * Adds an entry whose command was skipped. The hash then differs from that of members that applied the command.
     * Applier thread only.
     */
    void addSkipped(long newIndex, long term, byte[] data) {
        add(newIndex, term, SKIPPED_ENTRY, data);
    }

    /** Adds a configuration change. Applier thread only. */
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
     * Saves the current hash as the chain moves past the watched index. Saves nothing if the watch was set too late,
     * and preserves a later watch that was set concurrently.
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

    /** Returns the latest hash, for a snapshot. Applier thread only. */
    public Point end() {
        return new Point(first.origin, index(), hash);
    }

    /** Resets the chain to continue from a snapshot's or the leader's hash. Applier thread only. */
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

    /** Returns how often the chain has been reset. Each reset invalidates earlier comparisons. */
    int restores() {
        return restoreSequence.get() / 2;
    }

    /** Returns the hash at an index, or null if the index is too old or has not been reached yet. */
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
                // This slot, or one between it and the target, may have been overwritten concurrently.
                boolean valid = restoreSequence.get() == sequence && i > index() - HISTORY_SIZE;
                return valid ? new Point(begin.origin, target, (int) slot) : null;
            }
        }
        return null;
    }

    /** Keeps the hash at a future index available until another index is watched. Thread-safe. */
    void watch(long target) {
        watchedIndex.set(target);
    }

    /** Adopts a leader's chain with a different origin, once this chain reaches the given point. Thread-safe. */
    void follow(Point leaderPoint) {
        if (successor == null && leaderPoint.index >= index()) {
            successor = leaderPoint;
        }
    }
}
