package dev.coracle.rocksdb;

/**
 * The options of a {@link RocksDbLogStore}. In addition to the memory set here, RocksDB needs memory for the indexes of
 * its open files, of which there are at most {@value RaftLogDatabase#MAX_OPEN_FILES}.
 *
 * @param maxBatchBytes the maximum number of bytes written with one sync; more data is synced in several parts
 * @param writeBufferBytes the size of a write buffer (memtable), of which there may be two
 * @param blockCacheBytes the size of the cache for reads
 * @param lowSpaceBytes the free disk space below which {@link RocksDbLogStore#hasSpace} returns false
 */
public record RocksDbOptions(int maxBatchBytes, long writeBufferBytes, long blockCacheBytes, long lowSpaceBytes) {
    private static final int SMALLEST_BATCH = 1024;
    private static final long SMALLEST_BUFFER = 64 << 10;

    /**
     * The default options: batches of 16 MiB, write buffers of 32 MiB, a cache of 8 MiB, and a low-space threshold of
     * 256 MiB.
     */
    public static final RocksDbOptions DEFAULTS = new RocksDbOptions(16 << 20, 32 << 20, 8 << 20, 256 << 20);

    /**
     * Validates the options.
     *
     * @throws IllegalArgumentException if {@code maxBatchBytes} is below 1 KiB, {@code writeBufferBytes} is below 64
     *     KiB, or another value is negative
     */
    public RocksDbOptions {
        require("maxBatchBytes", maxBatchBytes, SMALLEST_BATCH);
        require("writeBufferBytes", writeBufferBytes, SMALLEST_BUFFER);
        require("blockCacheBytes", blockCacheBytes, 0);
        require("lowSpaceBytes", lowSpaceBytes, 0);
    }

    private static void require(String field, long value, long least) {
        if (value < least) {
            throw new IllegalArgumentException(field + " " + value + " must be at least " + least);
        }
    }

    /** Returns a copy of these options with the given maximum batch size. */
    public RocksDbOptions withMaxBatchBytes(int value) {
        return new RocksDbOptions(value, writeBufferBytes, blockCacheBytes, lowSpaceBytes);
    }

    /** Returns a copy of these options with the given write buffer size. */
    public RocksDbOptions withWriteBufferBytes(long value) {
        return new RocksDbOptions(maxBatchBytes, value, blockCacheBytes, lowSpaceBytes);
    }

    /** Returns a copy of these options with the given block cache size. */
    public RocksDbOptions withBlockCacheBytes(long value) {
        return new RocksDbOptions(maxBatchBytes, writeBufferBytes, value, lowSpaceBytes);
    }

    /** Returns a copy of these options with the given threshold for low disk space. */
    public RocksDbOptions withLowSpaceBytes(long value) {
        return new RocksDbOptions(maxBatchBytes, writeBufferBytes, blockCacheBytes, value);
    }
}
