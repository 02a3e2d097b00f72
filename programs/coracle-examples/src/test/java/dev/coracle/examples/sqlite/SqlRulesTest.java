package dev.coracle.examples.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.CommandRefusedException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SqlRulesTest {
    @Test
    void unusualWhiteSpaceHidesNothing() {
        assertRefused(Sql.transaction(Sql.of("INSERT INTO t VALUES (random \13\uFEFF())")), "Pass one as a parameter");
        assertRefused(
                Sql.transaction(Sql.of("INSERT INTO t SELECT ?1FROM (a\u2028, 'sqlite_master')")),
                "Read them in a query");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            INSERT INTO t VALUES (random())                                   | Pass one as a parameter
            INSERT INTO t VALUES ("RANDOM" ())                                | Pass one as a parameter
            INSERT INTO t VALUES ([randomblob]/*x*/(4))                       | Pass one as a parameter
            INSERT INTO t VALUES ($a('), random(), $b('))                     | Pass one as a parameter
            INSERT INTO t SELECT CAST(random() AS TEXT)                       | Pass one as a parameter
            INSERT INTO t SELECT 1 FROM a JOIN b ON random()                  | Pass one as a parameter
            CREATE TABLE t(a DEFAULT (`random`()))                            | Pass one as a parameter
            CREATE TRIGGER r AFTER DELETE ON t BEGIN SELECT 1; SELECT random(); END | Pass one as a parameter
            UPDATE t SET a = exp(a)                                           | exp() may differ
            UPDATE t SET a = log(2, a)                                        | log() may differ
            UPDATE t SET a = rightstr(a, -1)                                  | rightstr() may differ
            UPDATE t SET a = sqlite_version()                                 | sqlite_version() may differ
            UPDATE t SET a = last_insert_rowid()                              | Use a subquery
            UPDATE t SET a = total_changes()                                  | Result.changed
            CREATE TABLE t(a DEFAULT (datetime('now', 'LocalTime')))          | Store UTC
            ALTER TABLE t ADD CONSTRAINT c CHECK (a < CURRENT_DATE)           | Rebuild the table
            ALTER TABLE t ADD COLUMN "true"                                   | Rebuild the table
            ALTER TABLE t RENAME a TO oid                                     | Rebuild the table
            INSERT INTO t SELECT file FROM pragma_database_list               | Read them in a query
            INSERT INTO t SELECT 1 FROM u, main.'dbstat'                      | Read them in a query
            DELETE FROM t WHERE a IN 'pragma_compile_options'                 | Read them in a query
            INSERT INTO sqlite_schema VALUES (1, 2, 3, 4, 5)                  | Read them in a query
            UPDATE OR IGNORE 'sqlite_sequence' SET seq = 1                    | Sql.migration
            DELETE FROM main.sqlite_sequence                                  | Sql.migration
            INSERT OR ROLLBACK INTO t VALUES (1)                              | Use ABORT
            CREATE TABLE t(a UNIQUE ON CONFLICT ROLLBACK)                     | Use ABORT
            CREATE TRIGGER r AFTER DELETE ON t BEGIN SELECT RAISE(ROLLBACK, 'no'); END | Use ABORT
            CREATE TEMPORARY VIEW v AS SELECT 1                               | Create an ordinary one
            CREATE TABLE IF NOT EXISTS 'temp'.t(a)                            | Create an ordinary one
            CREATE VIRTUAL TABLE words USING fts5(a)                          | Use an ordinary table
            DELETE FROM t; DELETE FROM u                                      | Sql.migration
            /* nothing */                                                     | exactly one statement
            DELETE FROM t WHERE a = '\0a'                                     | as a parameter
            ATTACH 'other' AS other                                           | Load their dumps
            PRAGMA writable_schema = ON                                       | SqliteWriter
            PRAGMA user_version                                               | SqliteWriter
            UPDATE "coracle_parts" SET content = 1                            | Only drop it
            COMMIT                                                            | one transaction
            VACUUM                                                            | Leave it out
            WITH n AS (SELECT 1) SELECT replace(1, 2, 3)                      | as a query
            EXPLAIN DELETE FROM t                                             | may only change rows
            """)
    void aRefusalNamesItsRemedy(String text, String remedy) {
        assertRefused(Sql.transaction(Sql.of(text)), remedy);
        assertRefused(new Sql.Transaction(List.of(Sql.of(text))), remedy);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\uFEFF-- random()\r\nINSERT INTO t VALUES ('random(); -- it''s', 'sqlite_master'); /* open",
                "CREATE TABLE temp(temp, random, rollback, at DATETIME(6), sqlite_id)",
                "CREATE TABLE u(id INTEGER PRIMARY KEY AUTOINCREMENT, at DEFAULT CURRENT_TIMESTAMP)",
                "CREATE TRIGGER r AFTER DELETE ON t BEGIN SELECT CASE WHEN 1 THEN 2 END; DELETE FROM u; END;",
                "WITH n(i) AS (SELECT 1), power(j) AS (SELECT 2) INSERT INTO t SELECT i FROM n",
                "INSERT INTO t SELECT seq FROM sqlite_sequence",
                "INSERT INTO changes(a) VALUES (1)",
                "CREATE TABLE u AS SELECT 1",
                "CREATE INDEX i ON t(\"a\")",
                "DROP TABLE t"
            })
    void newSqlIsAcceptedAndNeedsVersion1(String text) {
        Sql.Transaction command = Sql.transaction(Sql.of(text));
        Sql.checkCommand(command);
        assertThat(Sql.commandVersion(command)).isEqualTo(1);
        assertThat(command.strict()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO log(a) VALUES (sqrt(abs(?)))",
                "CREATE TABLE IF NOT EXISTS \"log\"(\"a\" REFERENCES mode(id) CHECK (\"a\" > 0))",
                "CREATE INDEX \"i\" ON log(a)",
                "INSERT INTO t SELECT value FROM json_each(?)",
                "CREATE VIEW power(a) AS SELECT 1",
                "ALTER TABLE \"t\" ADD COLUMN \"b\" TEXT",
                "UPDATE \"t\" SET \"a\" = 1"
            })
    void otherSqlKeepsTheFormatOfVersion0(String text) {
        Sql.Transaction command = Sql.transaction(Sql.of(text));
        Sql.checkCommand(command);
        assertThat(Sql.commandVersion(command)).isZero();
        assertThat(command).isEqualTo(new Sql.Transaction(command.statements()));
    }

    @Test
    void anOldClientGetsTheNewCheck() {
        assertRefused(new Sql.Transaction(List.of(Sql.of("DROP TABLE t"))), "Sql.migration");
        for (String text : List.of(
                "CREATE TABLE u AS SELECT * FROM t",
                "CREATE INDEX i ON t(a) WHERE a <> \"paid\"",
                "ALTER TABLE t ADD b AS (a = \"paid\")")) {
            assertRefused(new Sql.Transaction(List.of(Sql.of(text))), "Upgrade");
        }
        Sql.checkCommand(new Sql.Transaction(List.of(Sql.of("CREATE INDEX \"i\" ON \"t\" (\"a\", \"b c\" DESC)"))));
        Sql.Request clock = new Sql.Transaction(List.of(Sql.of("CREATE TABLE u(at DEFAULT CURRENT_TIME)")));
        assertThat(Sql.commandVersion(clock)).isEqualTo(1);
        assertThat(Sql.commandVersion(Sql.transaction(Sql.of("DELETE FROM t WHERE a = ?", new byte[1]))))
                .isEqualTo(1);
    }

    @Test
    void aScriptLosesOnlyTheLinesThatAMigrationReplaces() {
        Sql.Transaction command = Sql.migration("""
                PRAGMA foreign_keys=OFF;;
                BEGIN TRANSACTION;
                INSERT INTO t VALUES(';');
                ANALYZE sqlite_schema;
                INSERT INTO sqlite_stat1 VALUES('t',NULL,'1');
                PRAGMA writable_schema=ON;
                CREATE TABLE IF NOT EXISTS sqlite_sequence(name,seq);
                DELETE FROM sqlite_sequence;
                PRAGMA writable_schema=OFF;
                COMMIT;
                """);
        Sql.checkCommand(command);
        assertThat(command.statements())
                .containsExactly(Sql.of("INSERT INTO t VALUES(';')"), Sql.of("DELETE FROM sqlite_sequence"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "BEGIN; DELETE FROM t;",
                "BEGIN; DELETE FROM t; ROLLBACK; -- due to errors",
                "PRAGMA writable_schema=ON; UPDATE sqlite_master SET sql = ''",
                "PRAGMA legacy_alter_table=ON",
                "SELECT random()",
                "CREATE TRIGGER r AFTER DELETE ON t BEGIN UPDATE sqlite_sequence SET seq = 0; END"
            })
    void aScriptIsCheckedToo(String script) {
        assertRefused(Sql.migration(script), "The statement begins");
        assertRefused(Sql.migrationInParts(script).get(0), "The statement begins");
    }

    @Test
    void aLongLiteralDoesNotOverflowTheStack() {
        Sql.checkCommand(Sql.migration("INSERT INTO t VALUES ('" + "a'';".repeat(100_000) + "')"));
    }

    private static void assertRefused(Sql.Request command, String remedy) {
        assertThatThrownBy(() -> Sql.checkCommand(command))
                .isInstanceOf(CommandRefusedException.class)
                .hasMessageContaining(remedy);
    }
}
