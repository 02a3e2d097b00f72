package dev.coracle.rocksdb;

import static dev.coracle.rocksdb.Table.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.coracle.CommandRefusedException;
import dev.coracle.DiskStateMachine;
import dev.coracle.EntryInfo;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactionStyle;
import org.rocksdb.Env;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.PlainTableConfig;
import org.rocksdb.Priority;
import org.rocksdb.RemoveEmptyValueCompactionFilter;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteBufferManager;

/** What RocksDB cannot do, or does differently than one expects, harms neither later commands nor other machines. */
@Tag("slow")
class RocksDbLimitsTest {
    private static final EntryInfo ENTRY = EntryInfo.of(1, Instant.EPOCH);

    @TempDir
    private Path root;

    private final List<Table> tables = new ArrayList<>();

    @AfterEach
    void close() {
        tables.forEach(Table::close);
    }

    private Table open(Consumer<Options> settings) throws Exception {
        Table table = new Table(settings);
        table.open(Files.createDirectory(root.resolve("state" + tables.size())));
        tables.add(table);
        return table;
    }

    private static void assertRefused(Table table, RocksDbStateMachine.Changes changes, String reason) {
        assertThatThrownBy(() -> table.write(batch -> {
                    batch.put(bytes("half"), bytes(""));
                    changes.addTo(batch);
                }))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason);
        assertThat(table.apply(() -> table.put("next", ""), ENTRY)).isTrue();
        assertThat(table.get("half")).isNull();
    }

    @Test
    void aBatchThatCannotBeInsertedChangesNothing() throws Exception {
        Table table = open(options -> {});
        ColumnFamilyHandle family = table.db().getDefaultColumnFamily();

        assertRefused(table, batch -> batch.deleteRange(bytes("z"), bytes("a")), "end key 0x61 must not come before");
        assertRefused(table, batch -> batch.deleteRange(family, bytes("z"), bytes("a")), "start key 0x7a");
        assertRefused(table, batch -> batch.merge(family, bytes("a"), bytes("1")), "needs a merge operator");
    }

    @Test
    void rangesAreRefusedWhereTheOptionsDoNotAllowThem() throws Exception {
        RocksDbStateMachine.Changes range = batch -> batch.deleteRange(bytes("a"), bytes("b"));
        assertRefused(open(RocksDbLimitsTest::usePlainTables), range, "needs block-based tables");
        try (LRUCache rows = new LRUCache(1 << 20)) {
            assertRefused(open(options -> options.setRowCache(rows)), range, "row cache");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailedWriteFailsItsCommandWhateverThatCatches(boolean refuses) throws Exception {
        Table table = open(options -> {});
        try (ColumnFamilyHandle dropped = table.db().createColumnFamily(new ColumnFamilyDescriptor(bytes("more")))) {
            table.db().dropColumnFamily(dropped);
            Runnable command = () -> {
                Throwable thrown = catchThrowable(() -> table.write(batch -> batch.delete(dropped, bytes("a"))));
                if (refuses) {
                    throw new CommandRefusedException(thrown.toString());
                }
            };

            assertThatThrownBy(() -> table.apply(command, ENTRY))
                    .isInstanceOf(UncheckedIOException.class)
                    .hasMessageContaining("accepts no more writes");
        }
        assertThatThrownBy(() -> table.get("a")).hasMessageContaining("accepts no more writes");

        table.close();
        table.open(Files.createDirectory(root.resolve("again")));
        assertThat(table.get("a")).isNull();
    }

    @Test
    void aFailedReadFailsItsCommandButLeavesTheDatabaseUsable() throws Exception {
        Table table = open(options -> options.setEnableBlobFiles(true));
        table.put("a", "x".repeat(100));
        table.checkpoint(root.resolve("checkpoint"));
        try (var files = Files.list(root.resolve("checkpoint"))) {
            Path blob = files.filter(file -> file.toString().endsWith(".blob"))
                    .findAny()
                    .orElseThrow();
            Files.write(blob, new byte[(int) Files.size(blob)]);
        }

        assertThatThrownBy(() -> table.get("a"))
                .isInstanceOf(DiskStateMachine.StorageFailedException.class)
                .hasMessageContaining("is damaged");
        assertThat(table.apply(() -> table.put("b", ""), ENTRY)).isTrue();
        assertThatThrownBy(() -> table.apply(() -> assertThatThrownBy(() -> table.get("a")), ENTRY))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("is damaged");
    }

    @Test
    void anotherThreadCannotOpenAViewUntilTheOuterGuardHasEnded() throws Exception {
        Table table = open(options -> {});

        table.guardApply(() -> {
            table.apply(() -> table.put("a", ""), ENTRY);
            assertThatThrownBy(CompletableFuture.supplyAsync(table::openView, code -> new Thread(code).start())::join)
                    .hasMessageContaining("another thread is applying a command");
            return true;
        });
    }

    @Test
    void aWriteIsNotBlamedForAnEarlierOneThatWasNotChecked() throws Exception {
        Table table = open(options -> {});
        assertThatThrownBy(() -> table.db().deleteRange(bytes("z"), bytes("a"))).isInstanceOf(RocksDBException.class);

        assertThatThrownBy(() -> table.put("a", ""))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("made with db()");
    }

    @Test
    void optionsThatCannotBeMadeSafeAreNamed() throws Exception {
        RocksDbLibraryLoader.load();
        SharedRocksDbMemory memory = SharedRocksDbMemory.acquire();
        try (StateMachineDatabaseOptions options = StateMachineDatabaseOptions.defaults(memory, 1);
                var filter = new RemoveEmptyValueCompactionFilter()) {
            assertThat(options.hazards()).isEmpty();
            usePlainTables(options.setCompactionFilter(filter).setCompactionStyle(CompactionStyle.FIFO));
            assertThat(options.hazards().toString()).contains("compaction filter", "FIFO", "PlainTable");
        } finally {
            memory.release();
        }
    }

    @Test
    void plainTablesAreScannedWithinAPrefix() throws Exception {
        Table table = open(RocksDbLimitsTest::usePlainTables);
        List.of("a1", "a2", "b1").forEach(key -> table.put(key, ""));
        assertThat(table.from("a2", 5)).containsExactly(Map.entry("a2", ""));
        table.checkpoint(root.resolve("checkpoint"));
        assertThat(table.from("a2", 5)).containsExactly(Map.entry("a2", ""));
    }

    private static void usePlainTables(Options options) {
        options.useFixedLengthPrefixExtractor(1).setAllowMmapReads(true).setTableFormatConfig(new PlainTableConfig());
    }

    @Test
    void aFullDiskIsRecognizedInAnyLanguage() {
        assertThat(RocksDbErrorClassifier.isDiskFull(error(Status.Code.IOError, Status.SubCode.NoSpace)))
                .isTrue();
        assertThat(RocksDbErrorClassifier.isDiskFull(error(Status.Code.Incomplete, Status.SubCode.None)))
                .isTrue();
        assertThat(RocksDbErrorClassifier.isDiskFull(error(Status.Code.IOError, Status.SubCode.None)))
                .isFalse();
    }

    private static RocksDBException error(Status.Code code, Status.SubCode subCode) {
        return new RocksDBException(new Status(code, subCode, "Kein Speicherplatz"));
    }

    @ParameterizedTest
    @CsvSource({"48, 4", "4, 12000"})
    void idleMachinesLeaveWriteBuffersToABusyOne(int machines, int rowsEach) throws Exception {
        for (int i = 0; i < machines; i++) {
            fill(open(options -> {}), rowsEach);
        }
        Table busy = open(options -> {});
        fill(busy, 10_000);

        assertThat(busy.db().getLongProperty("rocksdb.num-entries-active-mem-table"))
                .isEqualTo(10_000);
        long buffered = 0;
        for (Table table : tables) {
            buffered += table.db().getLongProperty("rocksdb.cur-size-active-mem-table");
        }
        assertThat(buffered).isLessThan(41 << 20);
    }

    private static void fill(Table table, int rows) {
        for (int row = 0; row < rows; row++) {
            table.put(bytes("row" + row), new byte[1000]);
        }
    }

    @Test
    void theSharedMemoryIsFreedWithTheLastMachine() throws Exception {
        List<WriteBufferManager> managers = new ArrayList<>();
        Table first = open(options -> managers.add(options.writeBufferManager()));
        Table second = open(options -> {});
        assertThatThrownBy(() -> open(options -> options.setCreateIfMissing(false)))
                .hasMessageContaining("CURRENT");

        first.close();
        assertThat(managers.get(0).isOwningHandle()).isTrue();
        second.close();
        assertThat(managers.get(0).isOwningHandle()).isFalse();
    }

    @Test
    void theBudgetBoundsTheWriteBuffersAndCannotChangeWhileItIsInUse() throws Exception {
        long before = RocksDbResources.memoryBytes();
        RocksDbResources.setMemoryBytes(32 << 20);
        RocksDbResources.setBackgroundThreads(2);
        try {
            fill(open(options -> {}), 10_000);
            fill(open(options -> {}), 10_000);

            assertThat(SharedRocksDbMemory.sum("rocksdb.block-cache-capacity")).isEqualTo(2 * (32 << 20));
            assertThat(SharedRocksDbMemory.sum("rocksdb.cur-size-active-mem-table"))
                    .isLessThan(14 << 20);
            assertThat(Env.getDefault().getBackgroundThreads(Priority.LOW)).isGreaterThanOrEqualTo(2);
            assertThat(Env.getDefault().getBackgroundThreads(Priority.HIGH)).isGreaterThanOrEqualTo(2);
            assertThatThrownBy(() -> RocksDbResources.setMemoryBytes(before))
                    .hasMessageContaining("while a database is open");
        } finally {
            close();
            RocksDbResources.setMemoryBytes(before);
        }
    }

    @Test
    void usageIsReportedAndStallsOutliveTheirDatabase() throws Exception {
        Table table =
                open(options -> options.setLevel0FileNumCompactionTrigger(1).setLevel0SlowdownWritesTrigger(1));
        long stalls = RocksDbResources.writeStalls();
        fill(table, 1_000);
        assertThat(RocksDbResources.writeBufferBytes()).isGreaterThan(1_000_000);
        assertThat(RocksDbResources.cacheBytes()).isGreaterThan(1_000_000);
        table.checkpoint(root.resolve("checkpoint"));
        assertThat(RocksDbResources.diskBytes()).isPositive();

        table.close();

        assertThat(RocksDbResources.diskBytes()).isZero();
        assertThat(RocksDbResources.cacheBytes()).isZero();
        assertThat(RocksDbResources.writeStalls()).isGreaterThan(stalls);
    }

    @Test
    void theMountPointOfAnEmptyFileSystemIsEmpty() throws Exception {
        Table table = new Table(options -> {});
        tables.add(table);
        table.open(Files.createDirectories(root.resolve("mount/lost+found")).getParent());
        assertThat(table.get("a")).isNull();
    }
}
