package dev.coracle.rocksdb;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractComparator;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionStyle;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.MergeOperator;
import org.rocksdb.NativeComparatorWrapper;
import org.rocksdb.Options;
import org.rocksdb.SkipListMemTableConfig;

/** The options of a state machine's database. They remember the comparator and the merge operator, which have no getters. */
final class StateOptions extends Options {
    private static final long MIB = 1 << 20;

    private final BlockBasedTableConfig tables;
    private @Nullable AbstractComparator comparator;
    private boolean reversed;
    private boolean merges;

    private StateOptions(DBOptions database, ColumnFamilyOptions family, SharedMemory memory) {
        super(database, family);
        // Partition and cache the indexes and filters, so that memory use does not grow with the state.
        tables = new BlockBasedTableConfig()
                .setBlockCache(memory.cache)
                .setFilterPolicy(memory.filter)
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true)
                .setCacheIndexAndFilterBlocks(true);
        setTableFormatConfig(tables)
                // Keep the buffer small, since the applier thread waits for its flush at each checkpoint.
                .setWriteBufferSize(16 * MIB)
                .setArenaBlockSize(SharedMemory.BLOCK_BYTES)
                .setWriteBufferManager(memory.buffers)
                // These two options keep opening from reading every file.
                .setMaxOpenFiles(512)
                .setSkipStatsUpdateOnDbOpen(true)
                .setAvoidFlushDuringShutdown(true)
                .setAllowFAllocate(false)
                // Keep the manifest small, since every checkpoint copies it.
                .setMaxManifestFileSize(MIB)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setMaxLogFileSize(MIB)
                .setKeepLogFileNum(2)
                .setStatsDumpPeriodSec(0);
    }

    static StateOptions defaults(SharedMemory memory) {
        Properties withoutSetter = new Properties();
        // Without this option, iterators with a prefix extractor miss keys of other prefixes once those have been
        // flushed.
        withoutSetter.setProperty("prefix_seek_opt_in_only", "true");
        try (DBOptions database = DBOptions.getDBOptionsFromProps(withoutSetter);
                ColumnFamilyOptions family = new ColumnFamilyOptions()) {
            return new StateOptions(database, family, memory);
        }
    }

    /** Reverts the application's settings that would trade correct results for speed. */
    @SuppressWarnings("ReferenceEquality") // Only the default configuration is changed.
    void makeSafe() {
        // In-place updates would be visible to pinned states and running scans.
        setInplaceUpdateSupport(false);
        if (!memTableFactoryName().equals("SkipListFactory")) {
            // Use a skip list, since memtables that hash prefixes miss short keys until they are flushed.
            setMemTableConfig(new SkipListMemTableConfig());
        }
        // With best-efforts recovery, a checkpoint with a missing file would open as an older state.
        setBestEffortsRecovery(false).setParanoidChecks(true);
        if (comparator != null && tableFormatConfig() == tables) {
            // Remove the Bloom filter: the comparator may treat different bytes as the same key, which the filter would
            // miss.
            setTableFormatConfig(tables.setFilterPolicy(null));
        }
    }

    /** Describes the settings that still make reads depend on flushes, compactions or the clock. */
    List<String> hazards() {
        List<String> hazards = new ArrayList<>();
        if (compactionFilter() != null || compactionFilterFactory() != null) {
            hazards.add("a compaction filter, which changes rows whenever a member happens to compact");
        }
        if (compactionStyle() == CompactionStyle.FIFO) {
            hazards.add("FIFO compaction, which drops rows by the size and the age of a member's files");
        }
        if (!hasBlockBasedTables()) {
            hazards.add(tableFactoryName()
                    + ", whose files cannot be scanned across prefixes, and lose keys that lack a configured length");
        }
        return hazards;
    }

    boolean hasBlockBasedTables() {
        return tableFactoryName().equals("BlockBasedTable");
    }

    boolean hasMergeOperator() {
        return merges;
    }

    /** Returns whether a key sorts after another. Always false for a native comparator, which Java cannot call. */
    boolean isKnownToFollow(byte[] key, byte[] other) {
        if (comparator == null) {
            return (reversed ? Arrays.compareUnsigned(other, key) : Arrays.compareUnsigned(key, other)) > 0;
        }
        if (comparator instanceof NativeComparatorWrapper) {
            return false;
        }
        boolean direct = comparator.usingDirectBuffers();
        return comparator.compare(buffer(key, direct), buffer(other, direct)) > 0;
    }

    private static ByteBuffer buffer(byte[] key, boolean direct) {
        return direct ? ByteBuffer.allocateDirect(key.length).put(key).flip() : ByteBuffer.wrap(key);
    }

    @Override
    public Options setComparator(BuiltinComparator value) {
        comparator = null;
        reversed = value == BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR;
        return super.setComparator(value);
    }

    @Override
    public Options setComparator(AbstractComparator value) {
        comparator = value;
        return super.setComparator(value);
    }

    @Override
    public Options setMergeOperator(MergeOperator operator) {
        merges = true;
        return super.setMergeOperator(operator);
    }

    @Override
    public Options setMergeOperatorName(String name) {
        merges = true;
        return super.setMergeOperatorName(name);
    }
}
