package dev.coracle.examples.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.Raft;
import dev.coracle.RaftBuilder;
import dev.coracle.StoppedMember;
import dev.coracle.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Timeout(180)
class SqliteImportTest {
    @TempDir
    Path root;

    private RaftBuilder<Sql.Request, Sql.Result, SqliteStateMachine> member() {
        return Raft.builder(new SqliteStateMachine(), Sql.REQUESTS, Sql.RESULTS)
                .commandCheck(Sql::checkCommand)
                .applicationVersion(Sql.VERSION)
                .commandVersion(Sql::commandVersion)
                .raftAddress("127.0.0.1:0")
                .requestTimeout(Await.TIMEOUT)
                .dataDirectory(root.resolve("member"));
    }

    private Connection create(String script) throws SQLException {
        Connection database = DriverManager.getConnection("jdbc:sqlite:" + root.resolve("shop.db"));
        try (var statement = database.createStatement()) {
            statement.executeUpdate(script);
        }
        return database;
    }

    private void assertRefused(Path source, String reason) {
        assertThatThrownBy(() -> member().importState(source, root.resolve("backup")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(reason);
        assertThat(root.resolve("backup")).doesNotExist();
    }

    @Test
    @SuppressWarnings("try") // An open connection keeps the transactions in the write-ahead log.
    void aMemberHasTheRowsOfTheWriteAheadLog() throws Exception {
        Path crashed = root.resolve("crashed.db");
        try (Connection database = create("""
                PRAGMA journal_mode = WAL;
                CREATE TABLE orders(id INTEGER PRIMARY KEY AUTOINCREMENT, item TEXT UNIQUE, placed DEFAULT CURRENT_TIMESTAMP);
                CREATE TABLE "the log"(item PRIMARY KEY REFERENCES orders(item)) WITHOUT ROWID;
                CREATE VIEW items AS SELECT item FROM "the log";
                CREATE TRIGGER logged AFTER INSERT ON orders BEGIN INSERT INTO "the log" VALUES (new.item); END;
                CREATE INDEX by_time ON orders(placed);
                INSERT INTO orders(item) VALUES ('oar');
                ANALYZE""")) {
            Files.copy(root.resolve("shop.db"), crashed);
            Files.copy(root.resolve("shop.db-wal"), root.resolve("crashed.db-wal"));
        }
        byte[] file = Files.readAllBytes(crashed);
        byte[] log = Files.readAllBytes(root.resolve("crashed.db-wal"));

        member().importState(crashed, root.resolve("backup"));

        assertThat(crashed).hasBinaryContent(file);
        assertThat(root.resolve("crashed.db-wal")).hasBinaryContent(log);
        try (InputStream in = Files.newInputStream(root.resolve("backup"))) {
            StoppedMember.restore(in, root.resolve("member"));
        }
        try (var raft = member().start()) {
            raft.propose(Sql.transaction(Sql.of("INSERT INTO orders(item) VALUES ('sail')")))
                    .join();
            assertThat(raft.query(Sql.of("SELECT group_concat(item) FROM items"), Await.TIMEOUT)
                            .join()
                            .rows())
                    .containsExactly(List.of(Optional.of("oar,sail")));
        }
    }

    @Test
    void aRestartDoesNotChangeTheOrderOfRowsInAnAnalyzedDatabase() throws Exception {
        create("""
                CREATE TABLE users(name, city); CREATE INDEX by_city ON users(city);
                CREATE TABLE plans(title); CREATE TABLE offers(name, title);
                INSERT INTO users(name) VALUES ('a'), ('b'), ('c');
                INSERT INTO plans VALUES (1), (2), (3), (4), (5), (6), (7), (8), (9);
                ANALYZE""").close();
        List<List<String>> offers = new ArrayList<>();
        for (boolean restarts : new boolean[] {false, true}) {
            Path directory = Files.createDirectory(root.resolve("restarts-" + restarts));
            new SqliteStateMachine().copyForImport(root.resolve("shop.db"), directory);
            try (TestDatabase database = new TestDatabase(directory)) {
                database.execute("DROP INDEX by_city");
                if (restarts) {
                    database.restore();
                }
                database.execute("INSERT INTO offers SELECT name, title FROM users, plans");
                offers.add(database.column("SELECT name || title FROM offers ORDER BY rowid"));
            }
        }
        assertThat(offers.get(0)).hasSize(27).isEqualTo(offers.get(1));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            CREATE TABLE t(a DEFAULT (random()))                                                    | random values
            CREATE TABLE t(a); CREATE TRIGGER r AFTER INSERT ON t BEGIN SELECT changes(); END       | count of changes
            CREATE VIRTUAL TABLE t USING fts5(a)                                                    | virtual table
            CREATE TABLE t(a UNIQUE ON CONFLICT ROLLBACK)                                           | ROLLBACK
            CREATE TABLE t(a); CREATE INDEX i ON t(a) WHERE a = "text"                              | single quotes
            CREATE TABLE t(a INTEGER PRIMARY KEY); INSERT INTO t VALUES (9223372036854775807)       | largest row ID
            CREATE TABLE t(a INTEGER PRIMARY KEY AUTOINCREMENT); INSERT INTO t VALUES (1 << 62)     | sqlite_sequence
            CREATE TABLE p(a PRIMARY KEY); CREATE TABLE t(a REFERENCES p); INSERT INTO t VALUES (1) | missing row of p
            PRAGMA encoding = 'UTF-16'; CREATE TABLE t(a)                                           | not UTF-8
            CREATE TABLE t(a); DROP TABLE t                                                         | found no data
            """)
    void aDatabaseThatCommandsCouldNotHaveCreatedIsRefused(String script, String reason) throws Exception {
        create(script).close();
        assertRefused(root.resolve("shop.db"), reason);
    }

    @Test
    void anotherFileOrADirectoryIsRefused() throws Exception {
        Path directory = Files.createDirectory(root.resolve("data"));
        assertRefused(Files.writeString(directory.resolve("shop.sql"), "CREATE TABLE t(a);"), "not a database");
        assertRefused(directory, "Pass the database file");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @SuppressWarnings("try") // The database only has to be open.
    void anOpenDatabaseIsRefused() throws Exception {
        try (Connection database = create("CREATE TABLE t(a)")) {
            assertRefused(root.resolve("shop.db"), "is still open");
        }
    }
}
