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
        // Indexes and filters are cached in pieces, so memory does not grow with the state.
        tables = new BlockBasedTableConfig()
                .setBlockCache(memory.cache)
                .setFilterPolicy(memory.filter)
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true)
                .setCacheIndexAndFilterBlocks(true);
        setTableFormatConfig(tables)
                // The applier waits for this much to be flushed at a checkpoint.
                .setWriteBufferSize(16 * MIB)
                .setArenaBlockSize(SharedMemory.BLOCK_BYTES)
                .setWriteBufferManager(memory.buffers)
                // With these two, opening does not read from every file.
                .setMaxOpenFiles(512)
                .setSkipStatsUpdateOnDbOpen(true)
                .setAvoidFlushDuringShutdown(true)
                .setAllowFAllocate(false)
                // Every checkpoint copies the manifest.
                .setMaxManifestFileSize(MIB)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setMaxLogFileSize(MIB)
                .setKeepLogFileNum(2)
                .setStatsDumpPeriodSec(0);
    }

    static StateOptions defaults(SharedMemory memory) {
        Properties withoutSetter = new Properties();
        // Otherwise, with a prefix extractor, iterators miss keys of other prefixes once those have been flushed.
        withoutSetter.setProperty("prefix_seek_opt_in_only", "true");
        try (DBOptions database = DBOptions.getDBOptionsFromProps(withoutSetter);
                ColumnFamilyOptions family = new ColumnFamilyOptions()) {
            return new StateOptions(database, family, memory);
        }
    }

    /** Takes back the settings that trade correct answers for speed. */
    @SuppressWarnings("ReferenceEquality") // Only the default configuration is changed.
    void makeSafe() {
        // Updates in place would show through pins and running scans.
        setInplaceUpdateSupport(false);
        if (!memTableFactoryName().equals("SkipListFactory")) {
            // Those that hash prefixes miss short keys until they are flushed.
            setMemTableConfig(new SkipListMemTableConfig());
        }
        // Otherwise a checkpoint that lacks a file opens, as an older state.
        setBestEffortsRecovery(false).setParanoidChecks(true);
        if (comparator != null && tableFormatConfig() == tables) {
            // The comparator may take different bytes for one key, which a Bloom filter would hide after a flush.
            setTableFormatConfig(tables.setFilterPolicy(null));
        }
    }

    /** Describes the settings with which reads still depend on flushes, compactions or the clock. */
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

    /** Whether a key comes after another. False for a comparator in native code, which Java cannot call. */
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
