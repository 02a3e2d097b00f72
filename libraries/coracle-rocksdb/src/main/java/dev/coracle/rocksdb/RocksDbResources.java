package dev.coracle.rocksdb;

/**
 * Configures and reports the native memory and the background threads that are shared by all
 * {@link RocksDbStateMachine}s in this process, including those that store entities. Call the setters before the first
 * host or member starts. These settings do not cover the memory of a {@link RocksDbLogStore}, which is configured with
 * {@link RocksDbOptions}.
 */
public final class RocksDbResources {
    private RocksDbResources() {}

    /**
     * Sets the total memory budget, in bytes, for RocksDB's block cache and write buffers. The default is 96 MiB. Write
     * buffers are flushed when they take about 40% of the budget.
     *
     * @throws IllegalArgumentException if the budget is less than 32 MiB
     * @throws IllegalStateException if a database is already open with another budget
     */
    public static void setMemoryBytes(long bytes) {
        if (bytes < 32 << 20) {
            throw new IllegalArgumentException("memoryBytes: " + bytes + " must be at least 32 MiB");
        }
        SharedRocksDbMemory.setBudget(bytes);
    }

    /**
     * Sets the number of background threads in each of RocksDB's two pools: one for flushes and one for compactions.
     * The default is 1. The number takes effect when the next database opens. Lowering it does not stop threads that
     * are already running.
     *
     * @throws IllegalArgumentException if the number is not from 1 to 64
     */
    public static void setBackgroundThreads(int threads) {
        if (threads < 1 || threads > 64) {
            throw new IllegalArgumentException("backgroundThreads: " + threads + " must be from 1 to 64");
        }
        StateMachineDatabase.backgroundThreads = threads;
    }

    /** Returns the total memory budget, in bytes, for RocksDB's block cache and write buffers. */
    public static long memoryBytes() {
        return SharedRocksDbMemory.budget();
    }

    /** Returns how many bytes of the memory budget are in use by the block cache and the write buffers. */
    public static long cacheBytes() {
        return SharedRocksDbMemory.usedBytes();
    }

    /** Returns the total size of the write buffers of all open databases. */
    public static long writeBufferBytes() {
        return SharedRocksDbMemory.sum("rocksdb.size-all-mem-tables");
    }

    /**
     * Returns the total size of the SST files of all open databases, in bytes. Obsolete files that are kept only by a
     * checkpoint are not included.
     */
    public static long diskBytes() {
        return SharedRocksDbMemory.sum("rocksdb.total-sst-files-size");
    }

    /** Returns how often RocksDB has slowed or stopped writes because flushes or compactions fell behind. */
    public static long writeStalls() {
        return SharedRocksDbMemory.stalls();
    }
}
