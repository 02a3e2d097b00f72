package dev.coracle.examples.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.CommandRefusedException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.sqlite.SQLiteConnection;

/**
 * Runs generated SQL on two state machines, one of which is restored after each command, and on plain SQLite. A command
 * must have the same effect on all three, or be refused by both state machines.
 */
@Tag("slow")
class SqliteDifferentialTest {
    /** Each line is a rule, with alternatives between bars. */
    private static final String GRAMMAR = """
            t = t1 ¦ t2 ¦ "t3" ¦ [t1] ¦ main.t2 ¦ log
            n = t1 ¦ t2 ¦ t3 ¦ log
            c = a ¦ b ¦ a ¦ b ¦ id ¦ "a" ¦ `b` ¦ a ¦ b ¦ <new>
            new = c ¦ "paid" ¦ paid ¦ true ¦ oid
            k = 1 ¦ 2 ¦ 3 ¦ 4 ¦ 5 ¦ 6 ¦ NULL ¦ NULL ¦ NULL ¦ 1 ¦ 2 ¦ 3 ¦ <big>
            big = 7 ¦ 8 ¦ -1 ¦ 9223372036854775807 ¦ 9223372036854775806
            v = <k> ¦ <k> ¦ <k> ¦ 1.5 ¦ 'a;b' ¦ 'it''s -- random()' ¦ x'00ff' ¦ '2020-02-29' ¦ 'é' ¦ <time> ¦ <odd>
            odd = "paid" ¦ true ¦ 1e999 ¦ random() ¦ exp(1) ¦ last_insert_rowid() ¦ rightstr('a', -1) ¦ changes()
            time = datetime('now') ¦ unixepoch('now', <modifier>) ¦ strftime('%j %f', 'now') ¦ date(<v>, <modifier>)
            modifier = '+1 month' ¦ 'start of day' ¦ 'subsec' ¦ 'unixepoch' ¦ 'auto' ¦ 'utc' ¦ 'localtime'
            e = <c> ¦ <c> ¦ <v> ¦ <c> <operator> <e> ¦ <function>(<e>) ¦ coalesce(<c>, <e>) ¦ <e> /* ; */
            operator = + ¦ * ¦ || ¦ = ¦ <> ¦ IS NOT ¦ LIKE
            function = abs ¦ hex ¦ length ¦ quote ¦ upper ¦ json_quote ¦ sqrt ¦ julianday ¦ typeof
            action = CASCADE ¦ CASCADE ¦ SET NULL ¦ RESTRICT ¦ NO ACTION DEFERRABLE INITIALLY DEFERRED
            conflict = ABORT ¦ FAIL ¦ IGNORE ¦ IGNORE ¦ REPLACE ¦ REPLACE ¦ ROLLBACK
            type = TEXT ¦ INT ¦ BLOB ¦ DATETIME(6) ¦ DEFAULT (<v>) ¦ UNIQUE ON CONFLICT <conflict> ¦ CHECK (<e> IS NOT 2) ¦ <key> ¦ <key>
            key = REFERENCES <n>(id) ON DELETE <action> ¦ REFERENCES <n> ON UPDATE <action>
            columns = (id INTEGER PRIMARY KEY, a <type>, b <type>) ¦ (id INTEGER PRIMARY KEY AUTOINCREMENT, a <type>, b <type>) ¦ <rare>
            rare = (id PRIMARY KEY, a, b <type>) WITHOUT ROWID ¦ (id INTEGER PRIMARY KEY, a, b, g AS (<e>)) ¦ (id UNIQUE, a, b)
            insert = INSERT OR <conflict> INTO <n>(id, a, b) VALUES (<k>, <v>, <k>), (<k>, <k>, <v>) ¦ INSERT INTO <n>(a) VALUES (<v>)
            write = <insert> ¦ <insert> ¦ <insert> ¦ UPDATE <n> SET <c> = <e> WHERE id <> <k> ¦ DELETE FROM <n> WHERE id = <k>
            step = <write> ¦ <write> ¦ SELECT RAISE(<conflict>, 'no') WHERE <k> = 1 ¦ SELECT CASE WHEN 1 THEN 2 END
            event = INSERT ¦ UPDATE ¦ DELETE
            when = BEFORE ¦ AFTER
            o = o1 ¦ o2 ¦ o3 ¦ o4 ¦ o5
            schema = CREATE TABLE <t><columns> ¦ <index> ¦ <index> ¦ <trigger> ¦ <trigger> ¦ <alter> ¦ <alter> ¦ <other>
            index = CREATE INDEX <o> ON <n>(<e>) ¦ CREATE UNIQUE INDEX <o> ON <n>(<c>) WHERE <e> ¦ DROP INDEX <o>
            trigger = CREATE TRIGGER <o> <when> <event> ON <n> BEGIN <step>; <step>; END ¦ DROP TRIGGER <o>
            alter = ALTER TABLE <t> ADD <new> <type> ¦ ALTER TABLE <t> RENAME <new> TO <new> ¦ ALTER TABLE <t> DROP <new> ¦ ALTER TABLE <t> ADD CHECK (<e>)
            other = CREATE VIEW IF NOT EXISTS v AS SELECT <e> x FROM <n> ¦ DROP VIEW v ¦ DROP TABLE <t> ¦ <copy> ¦ REINDEX
            copy = CREATE TABLE <o> AS SELECT id, a, a FROM <t> ¦ CREATE TABLE <o> AS SELECT a, a, a, a, a, a FROM <t>
            query = INSERT INTO <t>(a) SELECT x FROM v LIMIT 2 ¦ WITH w(x) AS (SELECT <e> FROM <t> LIMIT 2) INSERT INTO <t>(b) SELECT x FROM w
            upsert = INSERT INTO <t>(id, a) VALUES (<k>, <v>) ON CONFLICT DO UPDATE SET b = <e> RETURNING id
            sequence = UPDATE sqlite_sequence SET seq = <v> ¦ DELETE FROM sqlite_sequence WHERE name = 't1'
            plain = <write> ¦ <write> ¦ <write> ¦ <write> ¦ <write> ¦ <query> ¦ <upsert> ¦ <schema> ¦ <schema> ¦ <schema>
            statement = <plain> ¦ <plain> ¦ <plain>; ¦ /* ' */ <plain> -- ;
            rebuild = CREATE TABLE next<columns>; INSERT INTO next(id, a, b) SELECT id, a, b FROM @; DROP TABLE @; ALTER TABLE next RENAME TO @
            script = <rebuild> ¦ <rebuild> ¦ <plain>; <plain> ¦ <sequence>
            """;

    /** Plain SQLite gets the entry's time as a literal. */
    private static final String ENTRY_TIME = "'" + TestDatabase.TIME + "'";

    /** A refusal that comes from SQLite, and not from a rule of the example. Plain SQLite must fail too. */
    private static final Pattern SQLITE_ERROR =
            Pattern.compile("\\[SQLITE(?!.*(time zone|single quotes|ordinary column))");

    private static final Pattern SYMBOL = Pattern.compile("<([a-z]+)>");

    private final Map<String, String[]> rules = new HashMap<>();
    private Random random;

    static LongStream seeds() {
        long first = Long.getLong("coracle.seed", 1);
        return LongStream.range(first, first + Integer.getInteger("coracle.seeds", 4));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aCommandHasTheSameEffectEverywhereOrIsRefused(long seed, @TempDir Path root) throws Exception {
        System.out.println("-Dcoracle.seed=" + seed);
        random = new Random(seed);
        GRAMMAR.lines().map(line -> line.split(" = ", 2)).forEach(rule -> rules.put(rule[0], rule[1].split(" ¦ ")));
        int commands = 150;
        int applied = 0;
        try (var steady = new TestDatabase(root.resolve("steady"));
                var restored = new TestDatabase(root.resolve("restored"));
                Connection plain = DriverManager.getConnection("jdbc:sqlite::memory:")) {
            for (int i = 0; i < commands; i++) {
                String table = rules.get("n")[i % 4];
                Sql.Transaction command;
                if (i < 16) {
                    command = Sql.transaction(Sql.of(expand("CREATE TABLE IF NOT EXISTS " + table + "<columns>")));
                } else if (random.nextInt(8) == 0) {
                    command = Sql.migration(expand("BEGIN; <script>; COMMIT").replace("@", table));
                } else {
                    command = Sql.transaction(Stream.generate(() -> Sql.of(expand("<statement>")))
                            .limit(1 + random.nextInt(4) / 3)
                            .toArray(Sql.Statement[]::new));
                }
                String context = "seed " + seed + ": " + command;
                Object outcome = outcome(steady, command, context);
                assertThat(outcome(restored, command, context)).as(context).isEqualTo(outcome);
                if (outcome instanceof Long) {
                    applied++;
                    assertThat(runPlain(plain, command)).as(context).isEqualTo(outcome);
                } else if (SQLITE_ERROR.matcher((String) outcome).lookingAt()) {
                    assertThat(runPlain(plain, command))
                            .as(outcome + " at " + context)
                            .isInstanceOf(SQLException.class);
                }
                restored.restore();
                assertThat(content(steady::column)).as(context).isEqualTo(content(TestDatabase.reader(plain)));
                assertThat(TestDatabase.bytes(restored.machine.digest().orElseThrow()))
                        .as(context)
                        .isEqualTo(TestDatabase.bytes(steady.machine.digest().orElseThrow()));
            }
        }
        System.out.println(applied + " of " + commands + " commands were applied");
        assertThat(applied).isGreaterThan(commands / 10);
    }

    private String expand(String text) {
        return SYMBOL.matcher(text).replaceAll(symbol -> {
            String[] alternatives = rules.get(symbol.group(1));
            return Matcher.quoteReplacement(expand(alternatives[random.nextInt(alternatives.length)]));
        });
    }

    /** Returns the content without the intended difference, which is the time's literal in the schema. */
    private static List<String> content(TestDatabase.Reader reader) throws SQLException {
        return TestDatabase.content(reader).stream()
                .map(line -> line.replace(ENTRY_TIME, "'now'"))
                .toList();
    }

    /** Returns the number of changed rows, or the reason for a refusal. */
    private static Object outcome(TestDatabase database, Sql.Transaction command, String context) {
        try {
            return database.apply(command);
        } catch (CommandRefusedException e) {
            return e.getMessage();
        } catch (RuntimeException e) {
            throw new AssertionError("a member has stopped at " + context, e);
        }
    }

    /** Returns the number of changed rows, or the exception. */
    private static Object runPlain(Connection plain, Sql.Transaction command) throws SQLException {
        var database = plain.unwrap(SQLiteConnection.class).getDatabase();
        try {
            long before = database.total_changes();
            database._exec("PRAGMA foreign_keys = " + !command.migration() + "; BEGIN");
            for (Sql.Statement statement : command.statements()) {
                database._exec(statement.text().replace("'now'", ENTRY_TIME));
            }
            database._exec(command.migration() ? "PRAGMA foreign_key_check; COMMIT" : "COMMIT");
            return database.total_changes() - before;
        } catch (SQLException e) {
            database._exec("SAVEPOINT s; ROLLBACK");
            return e;
        }
    }
}
