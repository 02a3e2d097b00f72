package dev.coracle.rocksdb;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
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
import org.rocksdb.ReadOptions;
import org.rocksdb.SkipListMemTableConfig;
import org.rocksdb.WALRecoveryMode;

/**
 * The RocksDB options of a state machine's database. This subclass records the comparator and the merge operator that
 * the application sets, because {@code Options} has no getters for them.
 */
final class StateMachineDatabaseOptions extends Options {
    /** The newest format of table files that every supported RocksDB reads. */
    static final int TABLE_FORMAT = 6;

    private static final long MIB = 1 << 20;

    /**
     * The size of the blocks in which a write buffer (memtable) allocates memory. With RocksDB's default, a buffer with
     * one small row would take a whole MiB. Each column family has a buffer, so the families divide this size, down to
     * RocksDB's minimum of 4 KiB.
     */
    private static final long BLOCK_BYTES = 32 << 10;

    private final BlockBasedTableConfig tables;
    private @Nullable AbstractComparator comparator;
    private boolean reversed;
    private boolean merges;

    private StateMachineDatabaseOptions(
            DBOptions database, ColumnFamilyOptions family, SharedRocksDbMemory memory, int families) {
        super(database, family);
        // Partition and cache the indexes and filters, so that memory use does not grow with the state.
        tables = new BlockBasedTableConfig()
                .setBlockCache(memory.cache)
                .setFilterPolicy(memory.filter)
                .setIndexType(IndexType.kTwoLevelIndexSearch)
                .setPartitionFilters(true)
                .setCacheIndexAndFilterBlocks(true);
        setTableFormatConfig(tables)
                // Keep the write buffer small, because the thread that applies commands must wait for the buffer to be
                // flushed at each checkpoint.
                .setWriteBufferSize(16 * MIB)
                .setArenaBlockSize(Math.max(BLOCK_BYTES / families, 4 << 10))
                .setWriteBufferManager(memory.buffers)
                // The first read after each deleteRange sorts all of the write buffer's ranges again, so keep them few.
                .setMemtableMaxRangeDeletions(500)
                // Limit the open files and skip the statistics update, so that opening the database does not read every
                // SST file.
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

    static StateMachineDatabaseOptions defaults(SharedRocksDbMemory memory, int families) {
        Properties withoutSetter = new Properties();
        // Make iterators use total key order by default. Otherwise, if the application sets a prefix extractor, an
        // iterator would skip keys with other prefixes once those keys have been flushed.
        withoutSetter.setProperty("prefix_seek_opt_in_only", "true");
        try (DBOptions database = DBOptions.getDBOptionsFromProps(withoutSetter);
                ColumnFamilyOptions family = new ColumnFamilyOptions()) {
            return new StateMachineDatabaseOptions(database, family, memory, families);
        }
    }

    /**
     * Overrides any options set by the application that could make reads return wrong results, such as in-place
     * updates.
     */
    @SuppressWarnings("ReferenceEquality") // Uses == to detect whether the application replaced the table config.
    void makeSafe() {
        // Disable in-place updates, because they would change the data that point-in-time views and running scans see.
        setInplaceUpdateSupport(false);
        if (!memTableFactoryName().equals("SkipListFactory")) {
            // Always use a skip list as the memtable. With a memtable that hashes key prefixes, reads would not find
            // keys shorter than the prefix until they have been flushed.
            setMemTableConfig(new SkipListMemTableConfig());
        }
        // Disable best-efforts recovery, because it would open a checkpoint with a missing file as an older state
        // instead of failing.
        setBestEffortsRecovery(false).setParanoidChecks(true);
        // Options that were copied from an old application name the directories of its database. RocksDB would
        // delete the tables in them as obsolete, and would ignore the write-ahead log of an import.
        setWalDir("").setDbPaths(List.of()).setCfPaths(List.of());
        // Only an imported database has a write-ahead log. RocksDB's default would drop all that follows damage.
        setWalRecoveryMode(WALRecoveryMode.TolerateCorruptedTailRecords);
        if (comparator != null && tableFormatConfig() == tables) {
            // Remove the Bloom filter if there is a custom comparator. The comparator may treat keys with different
            // bytes as equal, and the filter would then wrongly report such a key as absent.
            setTableFormatConfig(tables.setFilterPolicy(null));
        }
        if (tableFormatConfig() instanceof BlockBasedTableConfig used && used.formatVersion() > TABLE_FORMAT) {
            // Otherwise a rollback, or a member with an older RocksDB, could not open the checkpoints.
            setTableFormatConfig(used.setFormatVersion(TABLE_FORMAT));
        }
    }

    /**
     * Returns a description of each configured option that could make members read different data, depending on their
     * clocks or on when they flush and compact.
     */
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

    /** Returns new options for reads, which the caller must close. */
    ReadOptions newReadOptions() {
        // With the plain table format and a prefix extractor, RocksDB supports only seeks within one prefix, so
        // restrict scans accordingly.
        return new ReadOptions().setPrefixSameAsStart(!hasBlockBasedTables());
    }

    /** Returns the order of the keys, or nothing if the comparator is native code, which Java cannot call. */
    Optional<Comparator<byte[]>> keyOrder() {
        AbstractComparator custom = comparator;
        if (custom == null) {
            Comparator<byte[]> bytewise = Arrays::compareUnsigned;
            return Optional.of(reversed ? bytewise.reversed() : bytewise);
        }
        if (custom instanceof NativeComparatorWrapper) {
            return Optional.empty();
        }
        boolean direct = custom.usingDirectBuffers();
        return Optional.of((key, other) -> custom.compare(buffer(key, direct), buffer(other, direct)));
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
