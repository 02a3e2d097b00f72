package dev.coracle.rocksdb;

import static dev.coracle.rocksdb.Table.bytes;
import static dev.coracle.rocksdb.Table.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.AbstractComparator;
import org.rocksdb.ComparatorOptions;

@Tag("slow")
class RocksDbTransactionTest {
    @TempDir
    private Path root;

    private final Table table = new Table(options -> {}, "more");

    @BeforeEach
    void open() throws Exception {
        table.open(root);
        List.of("b", "d", "f").forEach(key -> table.put(key, "old"));
    }

    @AfterEach
    void close() {
        table.close();
    }

    @Test
    void changesToSeveralFamiliesAreWrittenAtTheEnd() {
        List<String> seen = table.transaction(transaction -> {
            transaction.put("more", bytes("a"), bytes("1"));
            transaction.put("more", bytes("b"), bytes("2"));
            transaction.delete("more", bytes("b"));
            transaction.deleteRange(bytes("a"), bytes("f"));
            transaction.put(bytes("d"), bytes("new"));
            assertThat(transaction.get(bytes("a"))).isNull();
            assertThat(table.get("d")).isEqualTo("old");
            return Table.rows(transaction, "more");
        });

        assertThat(table.rows("more")).isEqualTo(seen).containsExactly("a=1");
        assertThat(table.rows("default")).containsExactly("d=new", "f=old");
    }

    @Test
    void aScanSeesWhatItsVisitorChangesAhead() {
        List<String> seen = new ArrayList<>();
        table.inTransaction(transaction -> transaction.scan(new byte[0], (key, value) -> {
            transaction.put(key, bytes("visited"));
            if (text(key).equals("b")) {
                List.of("a", "c", "g").forEach(added -> transaction.put(bytes(added), bytes("new")));
            } else if (text(key).equals("c")) {
                transaction.deleteRange(bytes("c"), bytes("e"));
            }
            return seen.add(text(key));
        }));

        assertThat(seen).containsExactly("b", "c", "f", "g");
        assertThat(table.rows("default")).containsExactly("a=new", "b=visited", "f=visited", "g=visited");
    }

    @Test
    void rangesThatOverlapTouchOrAreEmptyDeleteExactlyTheirKeys() {
        long seed = System.nanoTime();
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        for (int round = 0; round < 200; round++) {
            TreeMap<Integer, String> expected = new TreeMap<>();
            for (int key = 0; key < 9; key++) {
                table.put("more", bytes("" + key), bytes("old"));
                expected.put(key, key + "=old");
            }
            table.inTransaction(transaction -> {
                for (int i = 0; i < 5; i++) {
                    int first = random.nextInt(9);
                    int end = Math.min(9, first + random.nextInt(5));
                    transaction.deleteRange("more", bytes("" + first), bytes("" + end));
                    expected.subMap(first, end).clear();
                    assertThat(Table.rows(transaction, "more")).containsExactlyElementsOf(expected.values());
                }
            });

            assertThat(table.rows("more")).containsExactlyElementsOf(expected.values());
        }
    }

    @Test
    void aReadDoesNotCompareItsKeyWithEveryDeletedRange(@TempDir Path directory) throws Exception {
        AtomicInteger comparisons = new AtomicInteger();
        try (ComparatorOptions settings = new ComparatorOptions();
                AbstractComparator counting = new AbstractComparator(settings) {
                    @Override
                    public String name() {
                        return "counting";
                    }

                    @Override
                    public int compare(ByteBuffer one, ByteBuffer other) {
                        comparisons.incrementAndGet();
                        return one.compareTo(other);
                    }
                }) {
            Table counted = new Table(options -> options.setComparator(counting));
            counted.open(directory);
            try {
                counted.inTransaction(transaction -> {
                    for (int i = 0; i < 500; i++) {
                        transaction.deleteRange(bytes(i + "a"), bytes(i + "b"));
                    }
                    comparisons.set(0);
                    assertThat(transaction.get(bytes("250c"))).isNull();
                    assertThat(comparisons).hasValueLessThan(50);
                });
            } finally {
                counted.close();
            }
        }
    }

    @Test
    void deletedRangesDoNotAccumulateInTheWriteBuffer() throws Exception {
        for (int i = 0; i < 1_200; i++) {
            byte[] first = bytes(i + "a");
            byte[] end = bytes(i + "b");
            table.inTransaction(transaction -> transaction.deleteRange(first, end));
        }
        assertThat(table.db().getLongProperty("rocksdb.num-entries-active-mem-table"))
                .isLessThan(600);
    }

    @Test
    void theCallerMayReuseItsArrays() {
        table.inTransaction(transaction -> {
            byte[] buffer = bytes("x");
            transaction.put("more", buffer, buffer);
            buffer[0]++;
            transaction.get("more", bytes("x"))[0]++;
            transaction.scan("more", new byte[0], (key, value) -> ++key[0] == ++value[0]);
        });

        assertThat(table.rows("more")).containsExactly("x=x");
    }

    @Test
    void writesThatCouldNotBeDiscardedAreRefused() {
        List<Runnable> writes = List.of(
                () -> table.put("a", "1"),
                () -> table.delete("more", bytes("b")),
                () -> table.write(batch -> batch.delete(bytes("b"))),
                () -> table.inTransaction(inner -> inner.delete(bytes("b"))));
        for (Runnable write : writes) {
            assertThatThrownBy(() -> table.inTransaction(transaction -> write.run()))
                    .hasMessageContaining("a transaction is running");
        }

        table.put("h", "new");
        assertThat(table.rows("default")).containsExactly("b=old", "d=old", "f=old", "h=new");
    }

    @Test
    void anInvalidChangeWritesNothing() {
        assertThatThrownBy(() -> table.inTransaction(transaction -> {
                    transaction.delete(bytes("b"));
                    transaction.deleteRange("more", bytes("z"), bytes("a"));
                }))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("must not come before");

        assertThat(table.get("b")).isEqualTo("old");
    }

    @Test
    void anEndedTransactionThrows() {
        RocksDbTransaction ended = table.transaction(transaction -> transaction);

        assertThatThrownBy(() -> ended.put(bytes("a"), bytes("1"))).hasMessageContaining("has ended");
        assertThatThrownBy(() -> ended.get(bytes("b"))).hasMessageContaining("has ended");
    }
}
