package dev.coracle.rocksdb;

import static dev.coracle.rocksdb.Table.bytes;
import static dev.coracle.rocksdb.Table.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
