package dev.coracle.rocksdb;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BloomFilter;
import org.rocksdb.LRUCache;
import org.rocksdb.WriteBufferManager;

/**
 * The memory outside the heap that all open state machines share. It is freed with the last of them, since nothing would free
 * it when their class loader is discarded.
 *
 * <p>RocksDB's manager of write buffers flushes only the database that is being written to, however little that one holds. So
 * it merely charges the buffers to the cache and is a last resort, and {@link #balance} chooses what is flushed.
 */
final class SharedMemory {
    /** The steps in which a write buffer grows. By default, one small row would take a whole MiB. */
    static final long BLOCK_BYTES = 32 << 10;

    private static final long TOTAL_BYTES = 96 << 20;

    /** Less than half of the total: from there on, the manager may begin to flush. */
    private static final long BUFFER_BYTES = 40 << 20;

    /** Guarded by the class, like {@link #users}. Null if there are no users. */
    private static @Nullable SharedMemory current;

    private static int users;

    /**
     * Has 8 parts: the write buffers are charged in pieces of 256 KiB, which would fill some of the default 64 completely. Indexes and
     * filters have priority in a third of it, so that reads of many different rows do not displace them.
     */
    final LRUCache cache = new LRUCache(TOTAL_BYTES, 3, false, 1.0 / 3);

    final WriteBufferManager buffers = new WriteBufferManager(TOTAL_BYTES, cache);
    final BloomFilter filter = new BloomFilter();

    /** The buffers of open databases, each with the round in which it was last empty or flushed. */
    private final Map<Buffer, Long> emptied = new LinkedHashMap<>();

    private long round;

    /** The write buffer of one database. Any thread may call it. */
    interface Buffer {
        long sizeBytes();

        /** Begins a flush, unless that would have to wait or would fail. Returns whether it did. */
        boolean maybeFlush();
    }

    private record Held(Buffer buffer, long bytes, long rounds) {}

    private SharedMemory() {}

    /** Each call needs one of {@link #release}. */
    static synchronized SharedMemory acquire() {
        if (current == null) {
            current = new SharedMemory();
        }
        users++;
        return current;
    }

    void release() {
        synchronized (SharedMemory.class) {
            if (--users == 0) {
                current = null;
                filter.close();
                buffers.close();
                cache.close();
            }
        }
    }

    synchronized void add(Buffer buffer) {
        emptied.put(buffer, round);
    }

    /** The buffer is not called any more once this returns. */
    synchronized void remove(Buffer buffer) {
        emptied.remove(buffer);
    }

    /**
     * Flushes buffers until the rest fit. Those go first that have held the most for the longest: by size alone, many small idle
     * ones would never go, and by age alone, each would write tiny files.
     */
    synchronized void balance() {
        round++;
        long excess = -BUFFER_BYTES;
        List<Held> held = new ArrayList<>();
        for (Map.Entry<Buffer, Long> each : emptied.entrySet()) {
            long bytes = each.getKey().sizeBytes();
            if (bytes == 0) {
                each.setValue(round);
            } else {
                held.add(new Held(each.getKey(), bytes, round - each.getValue()));
                excess += bytes;
            }
        }
        held.sort(Comparator.comparingDouble(one -> -(double) one.bytes * one.rounds));
        for (int i = 0; excess > 0; i++) {
            Held next = held.get(i);
            // One that is busy keeps its age, and so is first again in the next round.
            if (next.buffer.maybeFlush()) {
                emptied.put(next.buffer, round);
            }
            excess -= next.bytes;
        }
    }
}
