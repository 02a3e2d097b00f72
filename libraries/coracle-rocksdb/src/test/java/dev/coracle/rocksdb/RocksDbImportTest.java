package dev.coracle.rocksdb;

import static dev.coracle.rocksdb.Table.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Codec;
import dev.coracle.GroupRestore;
import dev.coracle.GroupType;
import dev.coracle.HostClient;
import dev.coracle.Raft;
import dev.coracle.RaftHost;
import dev.coracle.StoppedHost;
import dev.coracle.StoppedMember;
import dev.coracle.effects.ActiveStateMachine;
import dev.coracle.effects.Effects;
import dev.coracle.effects.Publisher;
import dev.coracle.effects.Topic;
import dev.coracle.testsupport.Await;
import dev.coracle.testsupport.Jvm;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.AbstractWalFilter;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.DbPath;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RemoveEmptyValueCompactionFilter;
import org.rocksdb.RocksDB;
import org.rocksdb.StringAppendOperator;
import org.rocksdb.TransactionDB;
import org.rocksdb.TransactionDBOptions;
import org.rocksdb.TtlDB;
import org.rocksdb.TxnDBWritePolicy;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.WalProcessingOption;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

@Tag("slow")
@Timeout(180)
class RocksDbImportTest {
    private static final int ROWS = 2_000;
    private static final Topic<String> ADDED = Topic.of("added", Codec.utf8());
    private static final GroupType<String, Long, Names> TYPE =
            GroupType.of("names", group -> new Names(), Codec.utf8(), Codec.int64());

    /** Adds each command as a row, and returns the number of rows. */
    private static class Names extends RocksDbStateMachine<String, Long> {
        @Override
        public Long apply(String name) {
            put(bytes(name), new byte[0]);
            return count();
        }

        long count() {
            long[] rows = {0};
            scan(new byte[0], (key, value) -> ++rows[0] > 0);
            return rows[0];
        }
    }

    private static final class Announced extends RocksDbStateMachine<String, Long>
            implements ActiveStateMachine<String, Long> {
        @Override
        public Long apply(String name, Effects<String> effects) {
            effects.emit(ADDED, name);
            return 0L;
        }
    }

    /** Keeps a database open until its input ends. */
    static final class Holder {
        public static void main(String[] arguments) throws Exception {
            try (RocksDB db = RocksDB.open(arguments[0])) {
                System.out.println(db.getName());
                System.in.readAllBytes();
            }
        }
    }

    @TempDir
    private Path source;

    @TempDir
    private Path root;

    private Path backup;
    private UnaryOperator<Options> configure = options -> options;

    @BeforeEach
    void loadLibrary() throws Exception {
        RocksDbLibraryLoader.load();
        backup = root.resolve("import.backup");
    }

    /** Leaves half of the rows in the write-ahead log. */
    private void writeSource(UnaryOperator<Options> configure) throws Exception {
        try (Options options = new Options().setCreateIfMissing(true);
                RocksDB db = RocksDB.open(configure.apply(options), source.toString());
                FlushOptions flush = new FlushOptions()) {
            for (int row = 1; row <= ROWS; row++) {
                db.put(bytes("row " + row), new byte[100]);
                if (row == ROWS / 2) {
                    db.flush(flush);
                }
            }
        }
    }

    private void importState() throws IOException {
        Names names = new Names() {
            @Override
            protected void configure(Options options) {
                var unused = configure.apply(options);
            }
        };
        Raft.builder(names, Codec.utf8(), Codec.int64()).importState(source, backup);
    }

    private static Path fileIn(Path directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(suffix))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private void assertRefused(String reason) {
        assertThatThrownBy(this::importState).isInstanceOf(IOException.class).hasMessageContaining(reason);
        assertThat(backup).doesNotExist();
    }

    private void restore() throws Exception {
        try (InputStream in = Files.newInputStream(backup)) {
            StoppedMember.restore(in, root.resolve("a"));
        }
    }

    private void assertRestoredRows(long rows) throws Exception {
        restore();
        try (Members members = new Members(root)) {
            assertThat(members.start("a", new Names()).read(Names::count).join())
                    .isEqualTo(rows);
        }
    }

    private Map<Path, String> sourceFiles() throws IOException {
        Map<Path, String> found = new TreeMap<>();
        try (Stream<Path> files = Files.list(source)) {
            for (Path file : files.toList()) {
                found.put(file, Files.getLastModifiedTime(file) + " " + Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return found;
    }

    @Test
    void aMemberAndAJoinerHaveAllRowsAndTheSourceIsUnchanged() throws Exception {
        writeSource(options -> options);
        var before = sourceFiles();
        importState();
        restore();

        assertThat(sourceFiles()).isEqualTo(before);
        try (Members members = new Members(root)) {
            var joiner = members.start("b", new Names(), members.start("a", new Names()));
            assertThat(joiner.read(Names::count).join()).isEqualTo(ROWS);
        }
    }

    @Test
    void newAndRunningHostsTakeTheBackup() throws Exception {
        writeSource(options -> options);
        importState();
        try (InputStream in = Files.newInputStream(backup)) {
            StoppedHost.restore(root.resolve("a"), StoppedHost.Source.group("first", TYPE, in));
        }

        try (RaftHost host = Lengths.host(root.resolve("a")).type(TYPE).start();
                HostClient client = HostClient.builder()
                        .addresses(host.raftAddress())
                        .requestTimeout(Await.TIMEOUT)
                        .open();
                InputStream in = Files.newInputStream(backup)) {
            client.restore(GroupRestore.ofGroup("second", "names", in));

            assertThat(host.client("first", TYPE).propose("new").join()).isEqualTo(ROWS + 1);
            assertThat(host.client("second", TYPE).propose("new").join()).isEqualTo(ROWS + 1);
        }
    }

    @Test
    void eventsArePublishedAfterTheRelease() throws Exception {
        writeSource(options -> options);
        CompletableFuture<String> published = new CompletableFuture<>();
        var builder = Raft.builder(new Announced(), Codec.utf8(), Codec.int64())
                .raftAddress("127.0.0.1:0")
                .dataDirectory(root.resolve("a"))
                .requestTimeout(Await.TIMEOUT)
                .publisher(
                        ADDED,
                        Publisher.blocking(
                                events -> published.complete(events.get(0).value())));
        builder.importState(source, backup);
        restore();
        try (StoppedMember member = StoppedMember.open(root.resolve("a"))) {
            member.releasePublishers();
        }

        try (var raft = builder.start()) {
            raft.propose("new").join();
            assertThat(published.join()).isEqualTo("new");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @SuppressWarnings("try") // The database only has to be open.
    void aDatabaseThatThisProcessHasOpenIsRefused() throws Exception {
        try (RocksDB db = RocksDB.open(source.toString())) {
            assertRefused("is still open");
        }
    }

    @Test
    void aDatabaseThatAnotherProcessHasOpenIsRefused() throws Exception {
        Process holder = new ProcessBuilder(Jvm.small().command(Holder.class, source.toString())).start();
        try {
            assertThat(holder.inputReader().lines().anyMatch(source.toString()::equals))
                    .isTrue();
            assertRefused("is still open");
        } finally {
            holder.destroyForcibly().waitFor();
        }
    }

    @Test
    void anEmptyDatabaseAndOtherFilesAreRefused() throws Exception {
        Path other = Files.writeString(source.resolve("users.db"), "data");
        assertRefused("not a RocksDB database");
        RocksDB.open(source.toString()).close();
        assertRefused("users.db is not a file of RocksDB");
        Files.delete(other);
        assertRefused("found no data");
    }

    @Test
    void aColumnFamilyMustBeDeclared() throws Exception {
        try (RocksDB db = RocksDB.open(source.toString());
                var family = db.createColumnFamily(new ColumnFamilyDescriptor(bytes("quotas")))) {
            db.put(bytes("a"), bytes("b"));
            db.put(family, bytes("a"), bytes("b"));
        }
        assertRefused("quotas");

        class Quotas extends RocksDbStateMachine<String, Long> {
            @Override
            protected List<String> columnFamilies() {
                return List.of("quotas");
            }

            @Override
            public Long apply(String key) {
                return (long) get("quotas", bytes(key))[0];
            }
        }
        Raft.builder(new Quotas(), Codec.utf8(), Codec.int64()).importState(source, backup);
        restore();
        try (Members members = new Members(root)) {
            assertThat(members.start("a", new Quotas()).propose("a").join()).isEqualTo('b');
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWriteAheadLogInAnotherDirectoryIsNotLeftBehind(boolean hasOlderLog) throws Exception {
        if (hasOlderLog) {
            RocksDB.open(source.toString()).close();
        }
        Path wal = root.resolve("wal");
        writeSource(options -> options.setWalDir(wal.toString()));
        assertRefused("its write-ahead log is in " + wal);

        // The newest log is now that of a start, and not that of a flush.
        try (Options options = new Options().setWalDir(wal.toString());
                RocksDB db = RocksDB.open(options, source.toString())) {
            db.put(bytes("last"), new byte[0]);
        }
        try (Stream<Path> logs = Files.list(wal)) {
            for (Path log : logs.toList()) {
                Files.copy(log, source.resolve(log.getFileName()));
            }
        }
        importState();
        assertRestoredRows(ROWS + 1);
    }

    @Test
    void aCheckpointDoesNotNeedTheLaterLogsOfItsOriginal() throws Exception {
        String wal = root.resolve("wal").toString();
        writeSource(options -> options.setWalDir(wal));
        try (Options options = new Options().setWalDir(wal);
                RocksDB db = RocksDB.open(options, source.toString());
                Checkpoint checkpoint = Checkpoint.create(db)) {
            source = root.resolve("checkpoint");
            checkpoint.createCheckpoint(source.toString());
            db.put(bytes("later"), new byte[0]);
        }
        importState();
        assertRestoredRows(ROWS);
    }

    @Test
    void aCopyWhoseOriginalHasMovedOnIsImportedWithoutTheLineWalDir() throws Exception {
        Path wal = root.resolve("wal");
        writeSource(options -> options.setWalDir(wal.toString()));
        Path log = fileIn(wal, ".log");
        Files.move(log, source.resolve(log.getFileName()));
        Files.writeString(wal.resolve("999999.log"), "a later log of the original");
        assertRefused("lack the line wal_dir");

        try (Stream<Path> files = Files.list(source)) {
            for (Path file :
                    files.filter(f -> f.toString().contains("OPTIONS-")).toList()) {
                Files.writeString(file, Files.readString(file).replaceAll(" *wal_dir=.*\\R", ""));
            }
        }
        importState();
        assertRestoredRows(ROWS);
    }

    @Test
    void theOldOptionsCannotHideTheCopiedWriteAheadLog() throws Exception {
        writeSource(options -> options);
        configure = options -> options.setWalDir(root.resolve("wal").toString());
        importState();
        assertRestoredRows(ROWS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theOldOptionsCannotDeleteTheTablesOfTheSource(boolean ofFamily) throws Exception {
        List<DbPath> paths = List.of(new DbPath(source, Long.MAX_VALUE));
        configure = options -> ofFamily ? options.setCfPaths(paths) : options.setDbPaths(paths);
        writeSource(configure);
        var before = sourceFiles();
        importState();

        assertThat(sourceFiles()).isEqualTo(before);
        assertRestoredRows(ROWS);
    }

    @Test
    void aMissingOrIncompleteCopyOfTheWriteAheadLogIsRefused() throws Exception {
        writeSource(options -> options);
        Files.delete(fileIn(source, ".log"));
        assertRefused("its write-ahead log is missing");
        Path empty = Files.createFile(source.resolve("0.log"));
        importState();
        assertRestoredRows(ROWS / 2);
        Files.delete(empty);
        Files.delete(backup);

        Path wal = root.resolve("wal");
        try (Options options = new Options().setWalDir(wal.toString());
                RocksDB db = RocksDB.open(options, source.toString())) {
            db.put(bytes("copied"), new byte[0]);
            Path log = fileIn(wal, ".log");
            Files.copy(log, source.resolve(log.getFileName()));
            db.put(bytes("not copied"), new byte[0]);
        }
        assertRefused("its write-ahead log is in " + wal);
    }

    @Test
    void familiesWithDifferentMergeOperatorsAreRefused() throws Exception {
        writeSource(options -> options);
        try (var sums = new ColumnFamilyOptions().setMergeOperatorName("uint64add");
                var lists = new ColumnFamilyOptions().setMergeOperatorName("stringappend");
                RocksDB db = RocksDB.open(source.toString())) {
            db.createColumnFamily(new ColumnFamilyDescriptor(bytes("sums"), sums));
            db.createColumnFamily(new ColumnFamilyDescriptor(bytes("lists"), lists));
        }
        assertRefused("merge operators");
    }

    @Test
    void theMergeOperatorMustBeThatOfTheSource() throws Exception {
        try (var commas = new StringAppendOperator(',');
                var colons = new StringAppendOperator(':')) {
            writeSource(options -> options.setMergeOperator(commas));

            configure = options -> options.setMergeOperatorName("uint64add");
            assertRefused("Configure the source's operator");
            configure = options -> options.setMergeOperator(colons);
            assertRefused("Configure the source's operator");
            configure = options -> options.setMergeOperator(commas);
            importState();
        }
        assertRestoredRows(ROWS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDatabaseWithTimestampsInItsValuesIsRefused(boolean hasFilter) throws Exception {
        try (var filter = new RemoveEmptyValueCompactionFilter();
                Options options = new Options().setCreateIfMissing(true);
                TtlDB db = TtlDB.open(hasFilter ? options.setCompactionFilter(filter) : options, source.toString())) {
            db.put(bytes("a"), bytes("b"));
        }
        assertRefused("TtlDB");
    }

    @Test
    void aDatabaseWithoutOptionsIsRefusedUntilItHasBeenOpened() throws Exception {
        writeSource(options -> options);
        for (Path file : sourceFiles().keySet()) {
            if (file.getFileName().toString().startsWith("OPTIONS")) {
                Files.delete(file);
            }
        }
        assertRefused("no OPTIONS file");

        RocksDB.open(source.toString()).close();
        importState();
        assertRestoredRows(ROWS);
    }

    @Test
    void aTransactionThatWasPreparedBeforeAFlushIsNotLost() throws Exception {
        try (Options options = new Options().setCreateIfMissing(true);
                var transactions = new TransactionDBOptions();
                var write = new WriteOptions();
                var flush = new FlushOptions()) {
            try (var db = TransactionDB.open(options, transactions, source.toString());
                    var transaction = db.beginTransaction(write)) {
                db.put(bytes("a"), bytes("b"));
                transaction.setName("late");
                transaction.put(bytes("prepared"), bytes("b"));
                transaction.prepare();
                db.flush(flush);
                transaction.commit();
            }
            assertRefused("prepared transactions");

            try (var db = TransactionDB.open(options, transactions, source.toString())) {
                db.flush(flush);
            }
        }
        keepOnlyTheNewestLog();
        importState();
        assertRestoredRows(2);
    }

    private void keepOnlyTheNewestLog() throws IOException {
        List<Path> logs = sourceFiles().keySet().stream()
                .filter(file -> file.toString().endsWith(".log"))
                .toList();
        for (Path log : logs.subList(0, logs.size() - 1)) {
            Files.delete(log);
        }
    }

    @ParameterizedTest
    @EnumSource(TxnDBWritePolicy.class)
    void committedTransactionsAreImportedOnlyAfterAFlush(TxnDBWritePolicy policy) throws Exception {
        try (Options options = new Options().setCreateIfMissing(true);
                var transactions = new TransactionDBOptions();
                var write = new WriteOptions();
                var flush = new FlushOptions()) {
            transactions.setWritePolicy(policy);
            try (var db = TransactionDB.open(options, transactions, source.toString());
                    var first = db.beginTransaction(write);
                    var second = db.beginTransaction(write)) {
                // Two policies give a whole transaction one sequence number. A plain RocksDB counts each row, and
                // would therefore replay the deletion as older than the row that it deletes.
                for (String key : List.of("a", "b", "c", "d")) {
                    first.put(bytes(key), bytes("first"));
                }
                first.commit();
                second.delete(bytes("d"));
                for (String key : List.of("e", "f", "g", "h")) {
                    second.put(bytes(key), bytes("second"));
                }
                second.commit();
            }
            assertRefused("allow_2pc=true, so only its application can replay");

            try (var db = TransactionDB.open(options, transactions, source.toString())) {
                db.flush(flush);
            }
        }
        keepOnlyTheNewestLog();
        importState();
        assertRestoredRows(7);
    }

    @Test
    void aLogThatTheApplicationFiltersIsImportedOnlyAfterItsReplay() throws Exception {
        try (var skipAll = new AbstractWalFilter() {
                    @Override
                    public void columnFamilyLogNumberMap(Map<Integer, Long> logs, Map<String, Integer> families) {}

                    @Override
                    public LogRecordFoundResult logRecordFound(
                            long number, String file, WriteBatch batch, WriteBatch replacement) {
                        return new LogRecordFoundResult(WalProcessingOption.IGNORE_CURRENT_RECORD, false);
                    }

                    @Override
                    public String name() {
                        return "SkipAll";
                    }
                };
                Options options = new Options()) {
            writeSource(plain -> plain.setWalFilter(skipAll));
            assertRefused("wal_filter=SkipAll");
            RocksDB.open(options.setWalFilter(skipAll), source.toString()).close();
        }
        importState();
        assertRestoredRows(ROWS / 2);
    }

    @Test
    void aLogOfUpdatesInPlaceIsRefused() throws Exception {
        writeSource(options -> options.setAllowConcurrentMemtableWrite(false).setInplaceUpdateSupport(true));
        assertRefused("inplace_update_support=true");
    }

    @ParameterizedTest
    @EnumSource(TxnDBWritePolicy.class)
    void aPreparedTransactionInTheOnlyLogIsRefused(TxnDBWritePolicy policy) throws Exception {
        Path checkpoint = root.resolve("checkpoint");
        try (Options options = new Options().setCreateIfMissing(true);
                var transactions = new TransactionDBOptions();
                var write = new WriteOptions();
                var db = TransactionDB.open(options, transactions.setWritePolicy(policy), source.toString());
                var transaction = db.beginTransaction(write);
                var checkpoints = Checkpoint.create(db)) {
            db.put(bytes("a"), bytes("b"));
            transaction.setName("undecided");
            transaction.put(bytes("prepared"), bytes("b"));
            transaction.prepare();
            Path unflushed = Files.createDirectory(root.resolve("unflushed"));
            for (Path file : sourceFiles().keySet()) {
                Files.copy(file, unflushed.resolve(file.getFileName()));
            }
            checkpoints.createCheckpoint(checkpoint.toString());
            source = unflushed;
        }
        assertRefused("prepared transactions");

        // RocksDB 8 leaves the empty log out of a checkpoint.
        source = checkpoint;
        for (Path file : sourceFiles().keySet()) {
            if (Files.size(file) == 0) {
                Files.delete(file);
            }
        }
        assertRefused("prepared transactions");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tablesOfASecondPathAreRefusedEvenAfterTheyWereMoved(boolean ofFamily) throws Exception {
        Path second = root.resolve("second");
        List<DbPath> paths = List.of(new DbPath(source, 1), new DbPath(second, Long.MAX_VALUE));
        try (Options options = new Options().setCreateIfMissing(true);
                var compaction = new CompactRangeOptions();
                RocksDB db = RocksDB.open(
                        ofFamily ? options.setCfPaths(paths) : options.setDbPaths(paths), source.toString())) {
            db.put(bytes("a"), bytes("b"));
            db.compactRange(db.getDefaultColumnFamily(), null, null, compaction.setTargetPathId(1));
        }
        Path table = fileIn(second, ".sst");
        assertRefused("its table " + table.getFileName() + " is missing. If it was written with db_paths");

        Files.move(table, source.resolve(table.getFileName()));
        assertRefused("several db_paths or cf_paths");
    }

    @Test
    void aManifestMayTrackTheWriteAheadLogs() throws Exception {
        Properties tracking = new Properties();
        tracking.setProperty("track_and_verify_wals_in_manifest", "true");
        try (DBOptions database = DBOptions.getDBOptionsFromProps(tracking);
                var family = new ColumnFamilyOptions();
                var options = new Options(database, family);
                var flush = new FlushOptions();
                RocksDB db = RocksDB.open(options.setCreateIfMissing(true), source.toString());
                var other = db.createColumnFamily(new ColumnFamilyDescriptor(bytes("other"), family))) {
            // The unflushed family keeps the closed log alive.
            db.put(other, bytes("a"), bytes("b"));
            db.put(bytes("a"), bytes("b"));
            db.flush(flush);
            db.put(bytes("b"), bytes("b"));
            db.syncWal();
            db.dropColumnFamily(other);
        }
        importState();
        assertRestoredRows(2);
    }

    private static void tear(Path log) throws IOException {
        byte[] intact = Files.readAllBytes(log);
        Files.write(log, Arrays.copyOf(intact, intact.length - 1));
    }

    @Test
    void aTornLastRecordOfTheOnlyLogIsDropped() throws Exception {
        writeSource(options -> options);
        tear(fileIn(source, ".log"));
        importState();
        assertRestoredRows(ROWS - 1);
    }

    @Test
    void aTornOlderLogIsRefusedUntilItsApplicationRecoversIt() throws Exception {
        writeSource(options -> options);
        Path older = fileIn(source, ".log");
        try (Options options = new Options().setAvoidFlushDuringRecovery(true);
                RocksDB db = RocksDB.open(options, source.toString())) {
            db.put(bytes("after the gap"), new byte[0]);
        }
        tear(older);
        assertRefused("it is damaged");

        RocksDB.open(source.toString()).close();
        importState();
        assertRestoredRows(ROWS - 1);
    }

    @Test
    void damageInTheWriteAheadLogOrATableIsRefused() throws Exception {
        writeSource(options -> options);
        configure = options -> options.setWalRecoveryMode(WALRecoveryMode.PointInTimeRecovery);
        for (String suffix : new String[] {".log", ".sst"}) {
            Path file = fileIn(source, suffix);
            byte[] intact = Files.readAllBytes(file);
            byte[] damaged = intact.clone();
            damaged[damaged.length / 2] ^= 1;
            Files.write(file, damaged);
            assertRefused("it is damaged");
            Files.write(file, intact);
        }
    }
}
