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
 * The native memory (block cache and write buffer budget) that all open RocksDB state machines share. The memory is
 * freed explicitly when the last state machine closes, because it would otherwise leak when the application's class
 * loader is discarded. The class's lock guards all mutable fields.
 *
 * <p>When memory runs short, RocksDB's write buffer manager flushes only the database that is being written to, even if
 * that database's buffer is tiny. This class therefore chooses the buffers to flush itself, in {@link #balance}. The
 * manager only counts the buffers against the cache's capacity, and flushes as a last resort.
 */
final class SharedRocksDbMemory {
    /**
     * The open databases, each mapped to the time at which its write buffer was last empty or flushed. Time is counted
     * in calls of {@link #balance}, which prefers to flush older buffers.
     */
    private static final Map<StateMachineDatabase, Long> EMPTIED = new LinkedHashMap<>();

    private static long budget = 96 << 20;
    private static long round;
    private static long stallsOfClosed;
    private static int users;

    /** The shared instance, or null if there are no users. */
    private static @Nullable SharedRocksDbMemory current;

    /**
     * The block cache that all databases share.
     *
     * <p>The cache has 8 shards instead of the default 64. Write buffers reserve cache capacity in chunks of 256 KiB,
     * which could completely fill smaller shards.
     *
     * <p>A third of the cache gives priority to index and filter blocks, so that reads of many different rows do not
     * evict them.
     */
    final LRUCache cache = new LRUCache(budget, 3, false, 1.0 / 3);

    final WriteBufferManager buffers = new WriteBufferManager(budget, cache);
    final BloomFilter filter = new BloomFilter();

    private record Held(StateMachineDatabase database, long bytes, long rounds) {}

    private SharedRocksDbMemory() {}

    /**
     * Returns the shared memory, allocating it if necessary. Each call must be matched by a call of {@link #release}.
     */
    static synchronized SharedRocksDbMemory acquire() {
        if (current == null) {
            current = new SharedRocksDbMemory();
        }
        users++;
        return current;
    }

    void release() {
        synchronized (SharedRocksDbMemory.class) {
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
                + EMPTIED.keySet().stream()
                        .mapToLong(StateMachineDatabase::stalls)
                        .sum();
    }

    static synchronized void add(StateMachineDatabase database) {
        EMPTIED.put(database, round);
    }

    /**
     * Unregisters a database. Once this method returns, this class no longer uses the database, so it may be closed.
     */
    static synchronized void remove(StateMachineDatabase database) {
        EMPTIED.remove(database);
        stallsOfClosed += database.stalls();
    }

    /**
     * Flushes write buffers until the remaining ones fit the memory budget. Buffers with the highest product of size
     * and age are flushed first.
     *
     * <p>Ordering by size alone would never flush small idle buffers, and ordering by age alone would produce many tiny
     * files.
     */
    static synchronized void balance() {
        round++;
        // Keep the write buffers below 5/12 of the memory budget. That leaves a margin below half of the budget, where
        // RocksDB's write buffer manager may start flushes of its own.
        long excess = -budget / 12 * 5;
        List<Held> held = new ArrayList<>();
        for (Map.Entry<StateMachineDatabase, Long> each : EMPTIED.entrySet()) {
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
            // Mark the write buffer as emptied only if the flush has started. A buffer that could not be flushed then
            // keeps its high priority for the next attempt.
            if (next.database.maybeFlush()) {
                EMPTIED.put(next.database, round);
            }
            excess -= next.bytes;
        }
    }
}
