package dev.coracle.examples.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.CommandRefusedException;
import dev.coracle.DiskStateMachine.StorageFailedException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.sqlite.Function;

class SqliteWriterTest {
    private static final String FAMILY = """
            CREATE TABLE parent(id INTEGER PRIMARY KEY AUTOINCREMENT, name UNIQUE);
            CREATE TABLE child(parent REFERENCES parent ON DELETE CASCADE);
            INSERT INTO child VALUES (1), (2);
            INSERT INTO parent(name) VALUES ('a'), ('b');
            """;

    @TempDir
    Path directory;

    private TestDatabase database;

    @BeforeEach
    void open() throws Exception {
        database = new TestDatabase(directory);
    }

    @AfterEach
    void close() throws Exception {
        database.close();
    }

    private static void assertRefused(ThrowingCallable command, String reason) {
        assertThatThrownBy(command).isInstanceOf(CommandRefusedException.class).hasMessageContaining(reason);
    }

    @Test
    void rebuildingATableKeepsTheRowsThatReferToIt() {
        database.migrate(FAMILY);
        database.apply(Sql.transaction(
                Sql.of("CREATE TABLE next(id INTEGER PRIMARY KEY, name TEXT NOT NULL)"),
                Sql.of("INSERT INTO next SELECT * FROM parent"),
                Sql.of("DROP TABLE parent"),
                Sql.of("ALTER TABLE next RENAME TO parent")));
        assertThat(database.column("SELECT parent FROM child")).containsExactly("1", "2");

        assertRefused(() -> database.execute("DROP TABLE parent"), "a row of child");
        assertRefused(() -> database.migrate("DELETE FROM parent"), "a row of child");
        assertRefused(() -> database.execute("INSERT INTO child VALUES (3)"), "FOREIGN KEY");
        database.execute("DELETE FROM parent WHERE id = 1");
        assertThat(database.column("SELECT parent FROM child")).containsExactly("2");
    }

    @Test
    void aScriptMayHaveQueriesAndSetTheUserVersion() throws Exception {
        database.migrate(FAMILY + "SELECT * FROM parent; PRAGMA user_version = 3");
        assertRefused(() -> database.migrate("PRAGMA user_version = 4; SELECT * FROM missing"), "no such table");
        database.restore();
        assertThat(database.value("SELECT * FROM pragma_user_version")).isEqualTo("3");
    }

    @Test
    void aMigrationInPartsRunsWholeOrNotAtAll() throws Exception {
        String padding = "SELECT '" + "x".repeat(300_000) + "'";
        String script = FAMILY.replace(";\nINSERT", ";" + padding + ";INSERT");
        List<Sql.Part> parts = Sql.migrationInParts(script);
        assertThat(parts).hasSize(5).allMatch(part -> Sql.commandVersion(part) == 1);

        parts.subList(0, 4).forEach(database::apply);
        database.apply(Sql.migrationInParts(script).get(1));
        assertRefused(() -> database.apply(parts.get(4)), "part 2 is missing");
        assertRefused(() -> Sql.migrationInParts(script + "DELETE FROM parent").forEach(database::apply), "a row of");
        assertThat(database.column("SELECT name FROM sqlite_schema")).containsExactly("coracle_parts");
        database.execute("DROP TABLE coracle_parts");

        parts.subList(0, 4).forEach(database::apply);
        database.restore();
        assertThat(database.apply(parts.get(4))).isEqualTo(4);
        assertRefused(() -> database.apply(parts.get(4)), "part 1 is missing");
        assertThat(database.column("SELECT name FROM sqlite_schema WHERE type = 'table'"))
                .containsExactly("parent", "sqlite_sequence", "child");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "CREATE INDEX i ON orders(id) WHERE status <> \"paid\"",
                "CREATE INDEX \"i\" ON \"Orders\"(\"PAID\")",
                "CREATE INDEX i ON orders(unpaid)"
            })
    void aNewColumnDoesNotCorruptAnIndexOfVersion0(String index) {
        applyAsVersion0("CREATE TABLE orders(id, status"
                + (index.contains("unpaid") ? ", unpaid AS (status <> \"paid\"))" : ")"));
        applyAsVersion0(index);
        database.execute("INSERT INTO orders VALUES (1, 'new'), (2, 'paid')");
        database.execute("ALTER TABLE orders ADD COLUMN paid DEFAULT 0");
        assertThat(database.value("SELECT * FROM pragma_integrity_check")).isEqualTo("ok");
        assertThat(database.execute("UPDATE orders SET paid = 1")).isEqualTo(2);
    }

    @Test
    void onlyVersion0MayAddAColumnThatBreaksAUniqueIndex() {
        database.execute("CREATE TABLE orders(id)");
        applyAsVersion0("CREATE UNIQUE INDEX i ON orders(id) WHERE \"paid\" IS NULL");
        database.execute("INSERT INTO orders VALUES (1), (1)");
        assertRefused(() -> database.migrate("ALTER TABLE orders ADD paid"), "UNIQUE");
        applyAsVersion0("ALTER TABLE orders ADD paid");
        assertThat(database.column("SELECT paid FROM orders")).hasSize(2);
    }

    private void applyAsVersion0(String text) {
        database.machine.apply(new Sql.Transaction(List.of(Sql.of(text))));
    }

    @Test
    void aWriteInAQueryIsRefused() {
        database.migrate(FAMILY);
        assertRefused(() -> database.query("WITH n AS (SELECT 1) DELETE FROM child"), "must be a SELECT");
    }

    @Test
    void aDeferredForeignKeyIsRefusedAtTheCommit() {
        database.migrate(FAMILY + "CREATE TABLE late(parent REFERENCES parent DEFERRABLE INITIALLY DEFERRED)");
        assertRefused(() -> database.execute("INSERT INTO late VALUES (3)"), "FOREIGN KEY");
        assertThat(database.execute("INSERT INTO late VALUES (2)")).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            CREATE INDEX i ON parent(id) WHERE name <> "paid"                 | single quotes
            CREATE INDEX i ON parent("paid")                                  | single quotes
            CREATE TABLE t(a, b AS (a = "paid"))                              | single quotes
            ALTER TABLE parent ADD b AS (name = "paid")                       | single quotes
            CREATE INDEX i ON parent(date(name))                              | ordinary column
            CREATE INDEX i ON parent(id) WHERE name < CURRENT_DATE            | ordinary column
            CREATE TABLE t(a, b AS (date(a)) UNIQUE)                          | ordinary column
            ALTER TABLE parent ADD b AS (unixepoch())                         | ordinary column
            CREATE TABLE t AS SELECT 1 a, 2 a, 3 a, 4 a, 5 a, 6 a             | different names
            UPDATE sqlite_sequence SET seq = 1 << 62                          | below 2^62
            UPDATE sqlite_sequence SET seq = '7'                              | below 2^62
            UPDATE sqlite_sequence SET rowid = 9223372036854775807            | row
            UPDATE parent SET name = datetime(0, concat('local', 'time'))    | time zone
            UPDATE parent SET name = datetime(0, concat('UTC', char(0, 1)))  | time zone
            INSERT INTO parent(name) VALUES (zeroblob(2147483600))            | too big
            INSERT INTO parent VALUES (9223372036854775807, 'c'), (NULL, 'd') | largest row ID
            INSERT OR IGNORE INTO parent VALUES (9223372036854775807, 'a'), (NULL, 'c') | no keys left
            DELETE FROM parent WHERE name LIKE printf('%.20000c', '%')        | too complex
            """)
    void sqlThatWouldStopOrSplitTheMembersIsRefused(String script, String reason) throws Exception {
        database.migrate(FAMILY);
        List<String> before = TestDatabase.content(database::column);
        assertRefused(() -> database.migrate(script), reason);
        assertThat(TestDatabase.content(database::column)).isEqualTo(before);
        assertThat(database.execute("INSERT INTO parent(name) VALUES ('z')")).isEqualTo(1);
    }

    @Test
    void namesInDoubleQuotesAreStoredAsWritten() {
        String table = "CREATE TABLE \"a t\"(\"x\"\"`$1\", \"y\" AS (\"x\"\"`$1\" + 1))";
        String index = "CREATE INDEX \"i\" ON \"a t\"(\"x\"\"`$1\") WHERE \"y\" > 0";
        database.migrate(table + ";" + index);
        assertThat(database.column("SELECT sql FROM sqlite_schema")).containsExactly(table, index);
    }

    @Test
    void aDumpMayEmptySequencesThatNoTableNeeds() {
        database.migrate("CREATE TABLE t(a); DELETE FROM sqlite_sequence; INSERT INTO t VALUES (1)");
        assertThat(database.value("SELECT a FROM t")).isEqualTo("1");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            CURRENT_TIMESTAMP                            | '2001-02-03 04:05:06'
            CURRENT_DATE                                 | '2001-02-03'
            CURRENT_TIME                                 | '04:05:06'
            date()                                       | '2001-02-03'
            datetime('NOW', '+1 day', 'utc')             | '2001-02-04 04:05:06'
            date(x'6e6f7700ff')                          | '2001-02-03'
            time('subsec')                               | '04:05:06.789'
            unixepoch()                                  | 981173106
            unixepoch('now', 'subsec')                   | 981173106.789
            strftime('%Y now')                           | '2001 now'
            timediff('2001-02-04 04:05:06.789', 'now')   | '+0000-00-01 00:00:00.000'
            julianday('2000-01-01 12:00')                | 2451545.0
            date(86400, 'unixepoch')                     | '1970-01-02'
            date(NULL)                                   | NULL
            date('')                                     | NULL
            strftime()                                   | NULL
            """)
    void timeFunctionsUseTheEntrysTime(String expression, String expected) {
        database.migrate("""
                CREATE TABLE t(a, b DEFAULT (%1$s));
                CREATE VIEW v AS SELECT %1$s AS c;
                CREATE TRIGGER r AFTER INSERT ON t BEGIN UPDATE t SET a = (SELECT c FROM v); END
                """.formatted(expression));
        database.execute("INSERT INTO t DEFAULT VALUES");
        assertThat(database.column("SELECT quote(a) FROM t UNION SELECT quote(b) FROM t"))
                .containsExactly(expected);
    }

    @Test
    void anEntryWithoutATimeDoesNotReadTheClock() {
        database.execute("CREATE TABLE t(a DEFAULT CURRENT_TIMESTAMP)");
        assertRefused(() -> database.machine.apply(Sql.transaction(Sql.of("INSERT INTO t DEFAULT VALUES"))), "no time");
    }

    @Test
    void aFailureInsideATimeFunctionStopsTheMember() throws Exception {
        database.execute("CREATE TABLE t(a)");
        Object functions = field(field(database.machine, "writer"), "timeFunctions");
        ((Connection) field(functions, "originals")).close();
        assertThatThrownBy(() -> database.execute("INSERT INTO t VALUES (date())"))
                .isInstanceOf(StorageFailedException.class)
                .hasMessageContaining("a time function failed");
    }

    /** The disk is full only during the first attempt, as it would be on one member. */
    @Test
    void aFullDiskStopsTheMemberAndIsQuoted() throws Exception {
        database.migrate(FAMILY);
        Connection writer = (Connection) field(field(database.machine, "writer"), "connection");
        Function.create(writer, "fill_disk", new Function() {
            private int calls;

            @Override
            protected void xFunc() throws SQLException {
                TestDatabase.reader(writer).column("PRAGMA max_page_count = " + (calls++ == 0 ? 1 : 100_000));
            }
        });
        Sql.Request command = Sql.transaction(
                Sql.of("UPDATE child SET parent = coalesce(fill_disk(), 1) WHERE rowid = 1"),
                Sql.of("INSERT INTO parent(name) VALUES (zeroblob(100000))"));
        assertThatThrownBy(() -> database.apply(command))
                .isInstanceOf(StorageFailedException.class)
                .hasMessageContaining("database or disk is full");
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    @Test
    void temporaryFilesStayWithAnOpenDatabase() throws Exception {
        try (Connection any = DriverManager.getConnection("jdbc:sqlite::memory:")) {
            TestDatabase.Reader reader = TestDatabase.reader(any);
            Path other = directory.resolve("it's");
            TestDatabase second = new TestDatabase(other);
            assertThat(reader.column("PRAGMA temp_store_directory")).containsExactly(other.toString());
            second.close();
            assertThat(reader.column("PRAGMA temp_store_directory")).containsExactly(directory.toString());
        }
    }

    /** The commands, outcomes and digest are those of release 68db01a5. The check now refuses several of them. */
    @Test
    void commandsOfVersion0ReplayAsBefore() throws Exception {
        try (var in = getClass().getResourceAsStream("/sqlite/version-0.txt")) {
            for (String line : new String(in.readAllBytes(), UTF_8).lines().toList()) {
                byte[] bytes = HexFormat.of().parseHex(line.split("\t")[0]);
                Sql.Request command = Sql.REQUESTS.decode(bytes);
                String outcome;
                try {
                    outcome = Long.toString(database.machine.apply(command).changed());
                } catch (CommandRefusedException e) {
                    outcome = e.getMessage();
                }
                assertThat(outcome).as("%s", command).isEqualTo(line.split("\t")[1]);
                assertThat(Sql.REQUESTS.encode(command)).isEqualTo(bytes);
            }
        }
        byte[] digest = TestDatabase.bytes(database.machine.digest().orElseThrow());
        assertThat(HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(digest)))
                .isEqualTo("e5c24a055adc973bc602202838dd37e7979d3e1b6ccaed4ddd878550a5c575ba");
        assertThat(Sql.RESULTS.decode(HexFormat.of().parseHex("03040202020261")))
                .isEqualTo(new Sql.Result(2, List.of(List.of(Optional.of("a"))), Set.of()));
    }

    @Test
    void commandsOfVersion1KeepTheirFormat() {
        Sql.Request command = new Sql.Transaction(List.of(Sql.of("?,?", new byte[] {-1}, null)), true, true);
        assertThat(HexFormat.of().formatHex(Sql.REQUESTS.encode(command)))
                .isEqualTo("0c5472616e73616374696f6e040203043f2c3f0305426c6f620202ff0554657874010202");
        assertThat(HexFormat.of().formatHex(Sql.REQUESTS.encode(new Sql.Part("m", 1, 2, Sql.migration("REINDEX")))))
                .isEqualTo("055061727405026d0204040202085245494e4445580202");
    }
}
