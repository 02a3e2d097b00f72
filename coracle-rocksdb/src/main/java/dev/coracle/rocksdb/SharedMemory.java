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
 * The native memory that all open state machines share. It is freed when the last one closes, because nothing would free it
 * when their class loader is discarded. The class's lock guards all mutable fields.
 *
 * <p>RocksDB's write buffer manager flushes only the database that is being written to, however small its buffer is. The
 * manager therefore only charges the buffers to the cache and acts as a last resort. {@link #balance} chooses what to flush.
 */
final class SharedMemory {
    /** The step by which a write buffer grows. With RocksDB's default, one small row would take a whole MiB. */
    static final long BLOCK_BYTES = 32 << 10;

    /** The open databases, each with the round in which its write buffer was last empty or flushed. */
    private static final Map<StateDatabase, Long> EMPTIED = new LinkedHashMap<>();

    private static long budget = 96 << 20;
    private static long round;
    private static long stallsOfClosed;
    private static int users;

    /** The shared instance, or null if there are no users. */
    private static @Nullable SharedMemory current;

    /**
     * The block cache. It has 8 shards, because write buffers are charged in chunks of 256 KiB, which would fill some
     * of the default 64. Indexes and filters have priority in a third of the cache, so that reads of many different
     * rows do not evict them.
     */
    final LRUCache cache = new LRUCache(budget, 3, false, 1.0 / 3);

    final WriteBufferManager buffers = new WriteBufferManager(budget, cache);
    final BloomFilter filter = new BloomFilter();

    private record Held(StateDatabase database, long bytes, long rounds) {}

    private SharedMemory() {}

    /**
     * Returns the shared memory, allocating it if necessary. Each call must be matched by a call of {@link #release}.
     */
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

    static synchronized void setBudget(long bytes) {
        if (users > 0 && bytes != budget) {
            throw new IllegalStateException("memoryBytes: cannot change from " + budget + " to " + bytes
                    + " while a database is open; set it before the first host or member starts");
        }
        budget = bytes;
    }

    static synchronized long budget() {
        return budget;
    }

    static synchronized long usedBytes() {
        return current == null ? 0 : current.cache.getUsage();
    }

    /** Sums a numeric RocksDB property over the open databases. */
    static synchronized long sum(String property) {
        return EMPTIED.keySet().stream()
                .mapToLong(database -> database.property(property))
                .sum();
    }

    static synchronized long stalls() {
        return stallsOfClosed
                + EMPTIED.keySet().stream().mapToLong(StateDatabase::stalls).sum();
    }

    static synchronized void add(StateDatabase database) {
        EMPTIED.put(database, round);
    }

    /**
     * Unregisters a database. Once this method returns, this class no longer uses the database, so it may be closed.
     */
    static synchronized void remove(StateDatabase database) {
        EMPTIED.remove(database);
        stallsOfClosed += database.stalls();
    }

    /**
     * Flushes write buffers, in descending order of size times age, until the rest fit the budget. By size alone, small
     * idle buffers would never be flushed. By age alone, every buffer would write tiny files.
     */
    static synchronized void balance() {
        round++;
        // Aim for less than half of the budget, where RocksDB's manager may start to flush on its own.
        long excess = -budget / 12 * 5;
        List<Held> held = new ArrayList<>();
        for (Map.Entry<StateDatabase, Long> each : EMPTIED.entrySet()) {
            long bytes = each.getKey().sharedBufferBytes();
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
            // A busy database keeps its age, so it is first again in the next round.
            if (next.database.maybeFlush()) {
                EMPTIED.put(next.database, round);
            }
            excess -= next.bytes;
        }
    }
}
