package dev.coracle.rocksdb;

import static dev.coracle.rocksdb.Table.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.CommandRefusedException;
import dev.coracle.DiskStateMachine;
import dev.coracle.StateMachine.PinnedState;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;

@Tag("slow")
class ColumnFamiliesTest {
    @TempDir
    private Path root;

    private final List<Table> tables = new ArrayList<>();

    @AfterEach
    void close() {
        tables.forEach(Table::close);
    }

    private Table open(String directory, String... families) throws Exception {
        Table table = new Table(options -> {}, families);
        table.open(Files.createDirectories(root.resolve(directory)));
        tables.add(table);
        return table;
    }

    private static String written(PinnedState state) throws IOException {
        try (state) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            state.writeTo(out);
            return HexFormat.of().formatHex(out.toByteArray());
        }
    }

    private static String digest(Table table) throws IOException {
        return written(table.digest().orElseThrow());
    }

    @Test
    void aCheckpointHasTheRowsOfAllFamilies() throws Exception {
        Table table = open("state", "x", "y");
        table.put("k", "0");
        table.put("y", bytes("k"), bytes("2"));
        table.inTransaction(transaction -> transaction.put("x", bytes("k"), bytes("1")));
        table.checkpoint(root.resolve("first"));
        table.delete("x", bytes("k"));

        Table copy = open("first", "y", "default", "x", "z");
        assertThat(copy.get("k")).isEqualTo("0");
        assertThat(copy.get("x", bytes("k"))).isEqualTo(bytes("1"));
        assertThat(copy.get("z", bytes("k"))).isNull();

        copy.put("y", bytes("l"), bytes("3"));
        copy.checkpoint(root.resolve("second"));
        assertThat(open("second", "x", "y").rows("y")).containsExactly("k=2", "l=3");
    }

    @Test
    void onlyTheFirstWriteEndsTheRollback() throws Exception {
        Table table = open("state", "x", "y");
        table.put("k", "0");
        assertThat(table.get("x", bytes("k"))).isNull();
        table.scan("x", new byte[0], (key, value) -> true);
        assertThat(table.rows("x")).isEmpty();
        table.inTransaction(transaction -> transaction.get("x", bytes("k")));
        assertThatThrownBy(() -> table.inTransaction(transaction -> {
                    transaction.put("x", bytes("k"), bytes("1"));
                    throw new CommandRefusedException("no");
                }))
                .isInstanceOf(CommandRefusedException.class);
        table.checkpoint(root.resolve("before"));
        table.put("x", bytes("k"), bytes("1"));
        table.checkpoint(root.resolve("after"));

        assertThat(open("before").get("k")).isEqualTo("0");
        assertThatThrownBy(() -> open("after", "y"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("undeclared column families [x]");
        assertThat(open("after", "x").rows("x")).containsExactly("k=1");
    }

    @Test
    void anUndeclaredNameIsRefusedEverywhere() throws Exception {
        Table table = open("state", "x");
        List<Runnable> uses = List.of(
                () -> table.get("y", bytes("k")),
                () -> table.put("y", bytes("k"), bytes("1")),
                () -> table.delete("y", bytes("k")),
                () -> table.scan("y", new byte[0], (key, value) -> true),
                () -> table.rows("y"),
                () -> table.inTransaction(transaction -> transaction.delete("y", bytes("k"))));
        for (Runnable use : uses) {
            assertThatThrownBy(use::run)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("y is not among [default, x]");
        }
        table.checkpoint(root.resolve("checkpoint"));
    }

    @Test
    void aDigestOrdersFamiliesByNameAndOmitsEmptyOnes() throws Exception {
        Table table = open("state", "y", "x", "a");
        table.put("k", "0");
        table.put("a", bytes("k"), bytes("1"));
        table.delete("a", bytes("k"));
        String defaultOnly = "000000016b0000000130";
        assertThat(digest(table)).isEqualTo(defaultOnly);

        table.put("y", bytes("k"), bytes("2"));
        table.put("x", bytes("k"), bytes("1"));
        PinnedState pinned = table.digest().orElseThrow();
        table.delete("x", bytes("k"));
        assertThat(written(pinned))
                .isEqualTo(defaultOnly + "ffffffff000178" + "000000016b0000000131" + "ffffffff000179"
                        + "000000016b0000000132");
    }

    @Test
    void pinFailsOnlyIfItWouldOmitRows() throws Exception {
        Table table = open("state", "x");
        PinnedState before = table.pin((rows, out) -> {});
        table.put("x", bytes("k"), bytes("1"));
        PinnedState during = table.pin((rows, out) -> {});
        table.delete("x", bytes("k"));

        assertThat(written(before)).isEmpty();
        assertThatThrownBy(() -> written(during)).hasMessageContaining("omit the rows of the column family x");
        assertThat(written(table.pin((rows, out) -> {}))).isEmpty();
    }

    @Test
    void aFailedCreationStopsTheMemberInsteadOfRefusingTheCommand() throws Exception {
        Table table = open("state", "x");
        table.db().createColumnFamily(new ColumnFamilyDescriptor(bytes("x"))).close();

        assertThatThrownBy(() -> table.checkpoint(root.resolve("checkpoint"))).hasMessageContaining("[x]");
        assertThatThrownBy(() -> table.inTransaction(transaction -> transaction.delete("x", bytes("k"))))
                .isInstanceOf(DiskStateMachine.StorageFailedException.class)
                .hasMessageContaining("cannot create the column family x");
    }

    @Test
    void familiesWithFewRowsTakeLittleOfTheBudget() throws Exception {
        String[] families = IntStream.range(0, 24).mapToObj(i -> "family" + i).toArray(String[]::new);
        Table table = open("state", families);
        long before = RocksDbResources.cacheBytes();
        for (int row = 0; row < 3 * families.length; row++) {
            table.put(families[row % families.length], bytes("row" + row), new byte[1000]);
        }

        // The buffers reserve the cache in steps of 256 KiB.
        assertThat(RocksDbResources.cacheBytes() - before).isLessThan(512 << 10);
    }

    @Test
    void theBudgetAndTheMetricsCoverAllFamilies() throws Exception {
        String[] families = {"a", "b", "c", "d", "e", "f"};
        Table table = open("state", families);
        for (int row = 0; row < 60_000; row++) {
            table.put(families[row % families.length], bytes("row" + row), new byte[1000]);
        }

        assertThat(SharedRocksDbMemory.sum("rocksdb.cur-size-active-mem-table")).isBetween(1L << 20, 41L << 20);
        assertThat(RocksDbResources.writeBufferBytes()).isGreaterThan(1 << 20);
        table.checkpoint(root.resolve("checkpoint"));
        assertThat(RocksDbResources.diskBytes()).isPositive();
    }
}
