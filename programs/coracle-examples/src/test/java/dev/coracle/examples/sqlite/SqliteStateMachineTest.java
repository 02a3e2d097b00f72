package dev.coracle.examples.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.CommandRefusedException;
import dev.coracle.StateMachine.PinnedState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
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

    private static byte[] bytes(PinnedState state) throws IOException {
        try (state) {
            var out = new ByteArrayOutputStream();
            state.writeTo(out);
            return out.toByteArray();
        }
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

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO t(name) VALUES (random())",
                "INSERT INTO t(name) VALUES (\"RANDOM\" ())",
                "INSERT INTO t(name) VALUES (random/*x*/())",
                "INSERT INTO t(name) VALUES (datetime(?))",
                "INSERT INTO t(name) VALUES (last_insert_rowid())",
                "INSERT INTO t(name) VALUES (sqlite_version())",
                "INSERT INTO t(name) SELECT file FROM pragma_database_list",
                "INSERT OR ROLLBACK INTO t(name) VALUES ('a')",
                "CREATE TABLE u(at DEFAULT CURRENT_TIMESTAMP)",
                "CREATE TEMP TABLE u(x)",
                "DELETE FROM t; DROP TABLE t",
                "ATTACH 'other' AS other",
                "PRAGMA foreign_keys = OFF",
                "COMMIT"
            })
    void sqlThatDependsOnTheMemberIsKeptOutOfTheLog(String text) {
        assertThatThrownBy(() -> Sql.checkCommand(Sql.transaction(Sql.of(text))))
                .isInstanceOf(CommandRefusedException.class);
    }

    /** A stale full-text index reports SQLITE_CORRUPT, and exhausted keys report SQLITE_FULL, on every member. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE VIRTUAL TABLE words USING fts5(name, content = 't')",
                "create virtual\ntable words using fts4(name)",
                "CREATE TABLE u(id INTEGER PRIMARY KEY AUTOINCREMENT)"
            })
    void tablesWhoseErrorsWouldStopAllMembersAreRefused(String text) {
        assertThatThrownBy(() -> execute(text)).hasMessageContaining("must not contain");
        execute("CREATE TABLE u(x, twice AS (2 * x) VIRTUAL)");
    }

    @Test
    void aNullValueCannotBecomeACommand() {
        assertThatThrownBy(() -> new Sql.Statement("DELETE FROM t WHERE id = ?", Collections.singletonList(null)))
                .isInstanceOf(NullPointerException.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "WITH x AS (SELECT 1) DELETE FROM t RETURNING id",
                "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT i FROM n",
                "SELECT zeroblob(1000000000)"
            })
    void aQueryCanNeitherWriteNorFillTheHeap(String text) {
        assertThatThrownBy(query(database, text)::join).hasCauseInstanceOf(CommandRefusedException.class);
        assertThat(names(database)).isEqualTo("a");
    }
}
