package dev.coracle.examples.sqlite;

import static dev.coracle.examples.sqlite.TestDatabase.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.CommandRefusedException;
import dev.coracle.StateMachine.PinnedState;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class SqliteStateMachineTest {
    private static final String ENDLESS =
            "WITH n(i) AS (SELECT count(*) FROM t UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n";

    private final SqliteStateMachine database = new SqliteStateMachine();

    @TempDir
    Path directory;

    @BeforeEach
    void open() throws Exception {
        database.open(directory);
        execute("CREATE TABLE t(id INTEGER PRIMARY KEY, name TEXT UNIQUE)");
        execute("INSERT INTO t(name) VALUES (?)", "a");
    }

    @AfterEach
    void close() throws Exception {
        database.close();
    }

    private long execute(String text, Object... values) {
        Sql.Request command = Sql.REQUESTS.decode(Sql.REQUESTS.encode(Sql.transaction(Sql.of(text, values))));
        Sql.checkCommand(command);
        return database.apply(command).changed();
    }

    private static CompletableFuture<Sql.Result> query(SqliteStateMachine machine, String text) {
        return machine.queryAsync(Sql.of(text), Duration.ofHours(1)).toCompletableFuture();
    }

    private static String names(SqliteStateMachine machine) {
        return query(machine, "SELECT group_concat(name) FROM t")
                .join()
                .rows()
                .get(0)
                .get(0)
                .orElse("");
    }

    @Test
    void aSnapshotHasTheStateAtWhichItWasPinned() throws Exception {
        byte[] digest = bytes(database.digest().orElseThrow());
        PinnedState pinned = database.snapshot();
        execute("INSERT INTO t(name) VALUES ('b')");

        SqliteStateMachine other = new SqliteStateMachine();
        other.open(Files.createDirectory(directory.resolve("other")));
        other.restore(new ByteArrayInputStream(bytes(pinned)));

        assertThat(names(other)).isEqualTo("a");
        assertThat(bytes(other.digest().orElseThrow()))
                .isEqualTo(digest)
                .isNotEqualTo(bytes(database.digest().orElseThrow()));
        other.close();
    }

    @Test
    void commandsContinueDuringAQueryWhichCloseEnds() throws Exception {
        CompletableFuture<Sql.Result> endless = query(database, ENDLESS);
        assertThat(execute("INSERT INTO t(name) VALUES ('b')")).isEqualTo(1);
        assertThat(endless).isNotDone();

        database.close();
        assertThatThrownBy(endless::join).hasCauseInstanceOf(CommandRefusedException.class);
        assertThat(directory.toFile().list()).containsExactly("database.sqlite");
        database.open(directory);
        assertThat(names(database)).isEqualTo("a,b");
    }

    @Test
    void aReusedConnectionSeesTheLatestRowsAndColumns() throws Exception {
        assertThat(names(database)).isEqualTo("a");
        execute("ALTER TABLE t ADD COLUMN size DEFAULT 7");
        execute("UPDATE t SET name = 'b'");
        assertThat(query(database, "SELECT * FROM t ORDER BY 3").join().rows().get(0))
                .containsExactly(Optional.of("1"), Optional.of("b"), Optional.of("7"));

        database.close();
        assertThat(directory.toFile().list()).containsExactly("database.sqlite");
        database.open(directory);
    }

    @Test
    void aQueryEndsWhenItsTimeIsUp() {
        assertThatThrownBy(database.queryAsync(Sql.of(ENDLESS), Duration.ZERO).toCompletableFuture()::join)
                .hasMessageContaining("interrupted");
    }

    @Test
    void aResultDoesNotDependOnEarlierStatements() {
        assertThat(execute("CREATE TABLE u(x)")).isZero();
    }

    @Test
    void aParameterKeepsItsType() {
        String limited = "UPDATE t SET name = 'b' WHERE id + ? <= ?";
        assertThat(execute(limited, 900, 500L)).isZero();
        assertThat(execute(limited, 1, 1.5)).isZero();
        assertThat(execute(limited, 1, 2)).isEqualTo(1);
        execute("UPDATE t SET name = ?", "007");
        assertThat(names(database)).isEqualTo("007");
        assertThatThrownBy(() -> Sql.of(limited, 1, Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void nullSurvivesTheCodec() {
        Sql.Result result = query(database, "SELECT NULL, 1").join();
        assertThat(Sql.RESULTS.decode(Sql.RESULTS.encode(result)).rows().get(0))
                .containsExactly(Optional.empty(), Optional.of("1"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO t(name) VALUES ('a')",
                "INSERT INTO t(name) VALUES (?)",
                "INSERT INTO missing VALUES (1)",
                "INSERT INTO t VALUES ('text', 'c')",
                "INSERT INTO t VALUES (9223372036854775807, 'c')",
                "INSERT INTO t(name) VALUES (zeroblob(3000000000))",
                "INSERT nonsense"
            })
    void aFailingStatementUndoesItsTransaction(String text) {
        Sql.Request command = Sql.transaction(Sql.of("INSERT INTO t(name) VALUES ('b')"), Sql.of(text));
        assertThatThrownBy(() -> database.apply(command)).isInstanceOf(CommandRefusedException.class);
        execute("INSERT INTO t(name) VALUES ('z') RETURNING id");
        assertThat(names(database)).isEqualTo("a,z");
    }

    @Test
    void blobsAndNullsStayExact() {
        execute("CREATE TABLE u(x)");
        byte[] bytes = {(byte) 0x9f, 0, (byte) 0xfe};
        execute("INSERT INTO u VALUES (?), (?), (?), (?)", bytes, "9F00FE", new byte[0], null);
        execute("INSERT INTO u VALUES (?)", (Object[]) null);

        Sql.Result result = Sql.RESULTS.decode(
                Sql.RESULTS.encode(query(database, "SELECT typeof(x), x FROM u").join()));
        assertThat(TestDatabase.column(result)).containsExactly("blob", "text", "blob", "null", "null");
        assertThat(result.rows().get(0).get(1)).contains("9F00FE");
        assertThat(result.bytes(0, 1)).contains(bytes);
        assertThat(result.bytes(1, 1)).contains("9F00FE".getBytes(UTF_8));
        assertThat(result.bytes(2, 1)).contains(new byte[0]);
        assertThat(result.bytes(3, 1)).isEmpty();
    }

    @Test
    void aQueryLosesOnlyTheFunctionsThatCanCrashAMember() {
        query(database, "/* ; */ SELECT random(), exp(1), datetime('now', 'localtime'), reverse(name) FROM t;")
                .join();
        String falling = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 50000) ";
        query(database, falling + "SELECT upper_quartile(-i), lower_quartile(-i), mode(-i) FROM n")
                .join();
        assertThatThrownBy(() -> query(database, "SELECT padl('', 4294967297)")).hasMessageContaining("crash");
    }

    /** A query always runs, because the next one starts before the previous one may end. */
    @Test
    @Tag("slow")
    void theLogStaysBoundedWhileQueriesOverlap() {
        execute("CREATE TABLE u AS SELECT 0 AS x");
        String brief = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 50000) SELECT max(i) FROM n, t";
        Deque<CompletableFuture<Sql.Result>> running = new ArrayDeque<>();
        for (int i = 0; i < 100; i++) {
            running.add(query(database, brief));
            execute("UPDATE u SET x = printf('%.1000000c', ?)", i % 10);
            if (running.size() > 2) {
                running.remove().join();
            }
            assertThat(directory.resolve("database.sqlite-wal").toFile().length())
                    .isLessThan(4L * SqliteReaders.LOG_LIMIT_BYTES);
        }
    }

    @Test
    @Tag("slow")
    void aSlowQueryHoldsUpNeitherCommandsNorOtherQueriesWhenTheLogIsLarge() {
        CompletableFuture<Sql.Result> endless = query(database, ENDLESS);
        execute("CREATE TABLE u AS SELECT zeroblob(?)", SqliteReaders.LOG_LIMIT_BYTES);
        execute("INSERT INTO t(name) VALUES ('b')");
        assertThat(names(database)).isEqualTo("a,b");
        assertThat(endless).isNotDone();
    }

    @Test
    void aNullValueCannotBecomeACommand() {
        assertThatThrownBy(() -> new Sql.Statement("DELETE FROM t WHERE id = ?", Collections.singletonList(null)))
                .isInstanceOf(NullPointerException.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT i FROM n",
                "SELECT zeroblob(1000000000)",
                "SELECT printf('%.20000c', 'a') LIKE replace(printf('%.20000c', 'a'), 'a', '%a')"
            })
    void aQueryCannotExhaustTheHeapOrTheStack(String text) {
        assertThatThrownBy(query(database, text)::join).hasCauseInstanceOf(CommandRefusedException.class);
        assertThat(names(database)).isEqualTo("a");
    }
}
