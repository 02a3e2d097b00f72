package dev.coracle.examples.sqlite;

import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Set;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteLimits;
import org.sqlite.core.Codes;

/** The connection that runs commands. A command that is not strict runs as in version 0. */
final class SqliteWriter implements AutoCloseable {
    /** SQLite matches LIKE and GLOB recursively, so a pattern of four times this length can overflow the stack. */
    static final int MAX_PATTERN_BYTES = 5_000;

    /** The errors that a statement causes on every member. */
    private static final Set<Integer> STATEMENT_ERRORS =
            Set.of(Codes.SQLITE_ERROR, Codes.SQLITE_TOOBIG, Codes.SQLITE_CONSTRAINT, Codes.SQLITE_MISMATCH);

    // Each of these queries returns the reason for a refusal, or no row.
    private static final String BROKEN_KEY = """
            SELECT format('a row of %s would refer to a missing row of %s. Nothing cascades in a migration or with \
            DROP TABLE, so delete or update that row too', "table", parent) FROM pragma_foreign_key_check ORDER BY 1""";
    private static final String BAD_SEQUENCE = """
            SELECT 'sqlite_sequence must only hold integers below 2^62' FROM sqlite_sequence
            WHERE typeof(seq) <> 'integer' OR max(seq, rowid) >= 1 << 62""";
    private static final String REPEATED_NAME = """
            SELECT 'SQLite renames repeated columns at random. Give them different names with AS'
            FROM pragma_table_info((SELECT name FROM sqlite_schema ORDER BY rowid DESC)) WHERE name GLOB '*:4'""";

    private final SQLiteConnection connection;
    private final SqliteTimeFunctions timeFunctions;
    private boolean foreignKeys;
    private boolean usedLastRowId;

    SqliteWriter(Path file) throws SQLException {
        SQLiteConfig config = new SQLiteConfig();
        config.setJournalMode(SQLiteConfig.JournalMode.WAL); // Readers do not block the writer.
        config.setSynchronous(SQLiteConfig.SynchronousMode.OFF); // The Raft log is durable.
        config.setJournalSizeLimit(SqliteReaders.LOG_LIMIT_BYTES);
        config.setGetGeneratedKeys(false);
        connection = (SQLiteConnection) config.createConnection("jdbc:sqlite:" + file);
        // SQLite would report a value of almost 2 GiB as a lack of memory, on every member.
        connection.setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, Integer.MAX_VALUE - 4096);
        connection.addUpdateListener((type, schema, table, rowId) -> usedLastRowId |= rowId == Long.MAX_VALUE);
        // Take transactions over from the driver, because some pragmas work only between them.
        connection.setAutoCommit(false);
        execute("COMMIT");
        timeFunctions = new SqliteTimeFunctions(connection);
    }

    /**
     * Commits a command and returns the number of changed rows, or refuses it as every member does.
     *
     * @throws SQLException if this member's disk or memory has failed
     */
    synchronized long apply(Sql.Transaction command, EntryInfo entry) throws SQLException {
        timeFunctions.setTime(entry.time().orElse(null));
        boolean limited = command.strict() || entry.requiredApplicationVersion() > 0;
        connection.setLimit(SQLiteLimits.SQLITE_LIMIT_LIKE_PATTERN_LENGTH, limited ? MAX_PATTERN_BYTES : 50_000);
        if (foreignKeys == command.migration()) {
            foreignKeys = !foreignKeys;
            execute("PRAGMA foreign_keys = " + foreignKeys);
        }
        try {
            long changed = run(command);
            execute("COMMIT");
            return changed;
        } catch (SQLException e) {
            rollBack();
            timeFunctions.checkHealthy();
            if (isStatementError(e)) {
                throw new CommandRefusedException(e.getMessage());
            }
            if (e.getErrorCode() == Codes.SQLITE_FULL && isFullWithoutDisk(command)) {
                throw new CommandRefusedException("AUTOINCREMENT has no keys left. Lower them in a migration");
            }
            throw e;
        }
    }

    private long run(Sql.Transaction command) throws SQLException {
        long before = connection.getDatabase().total_changes();
        usedLastRowId = false;
        execute("BEGIN");
        for (Sql.Statement statement : command.statements()) {
            if (command.strict()) {
                runStrictly(statement);
            } else {
                run(statement);
            }
        }
        if (command.migration()) {
            refuseIfFound(BROKEN_KEY);
        }
        return (int) (connection.getDatabase().total_changes() - before); // The driver reads only 32 bits.
    }

    private void run(Sql.Statement statement) throws SQLException {
        try (var prepared = statement.prepare(connection)) {
            prepared.execute();
        } catch (SQLException e) {
            if (!usedLastRowId) { // Otherwise, the error can be a matter of chance.
                throw e;
            }
        }
        if (usedLastRowId) {
            throw refusal("the largest row ID makes later ones random");
        }
    }

    private void runStrictly(Sql.Statement statement) throws SQLException {
        SqlTokens sql = SqlTokens.split(statement.text()).get(0);
        // SQLite reads an unknown name in double quotes as a string. Adding that column later would corrupt an index.
        boolean quoted = sql.has(SqlRules.QUOTES_IN_INDEX);
        try {
            if (quoted) {
                connection.prepareStatement(sql.withBackticks()).close();
            }
            // ALTER looks names up only when it runs.
            run(quoted && sql.tokens().startsWith(" alter ") ? Sql.of(sql.withBackticks()) : statement);
            if (sql.has(SqlRules.CREATE_AS)) {
                refuseIfFound(REPEATED_NAME);
            } else if (sql.has(SqlRules.SEQUENCE_WRITE)) {
                refuseIfFound(BAD_SEQUENCE);
            }
        } catch (SQLException e) {
            String text = String.valueOf(e.getMessage());
            // A dump empties sqlite_sequence even if none of its tables creates it.
            if (!text.contains("no such table") || !sql.tokens().equals(" delete from sqlite_sequence ")) {
                text += quoted && text.contains("no such column") ? ". Put strings in single quotes" : "";
                text += text.contains("non-deterministic") ? ". Store the time in an ordinary column" : "";
                throw new SQLException(sql.explain(text), null, e.getErrorCode(), e);
            }
        }
    }

    /**
     * Returns whether SQLITE_FULL recurs when nothing is written to the disk. That tells an exhausted AUTOINCREMENT
     * counter, which all members have, from a full disk.
     */
    private boolean isFullWithoutDisk(Sql.Transaction command) throws SQLException {
        execute("PRAGMA cache_spill = OFF; PRAGMA temp_store = MEMORY");
        try {
            run(command);
            return false;
        } catch (SQLException e) {
            return e.getErrorCode() == Codes.SQLITE_FULL;
        } finally {
            rollBack();
            execute("PRAGMA cache_spill = ON; PRAGMA temp_store = DEFAULT");
        }
    }

    private void rollBack() throws SQLException {
        execute("SAVEPOINT s; ROLLBACK"); // Unlike a plain ROLLBACK, this works if SQLite has rolled back already.
    }

    /** Empties the write-ahead log, unless a reader uses it. */
    synchronized void truncateLog() throws SQLException {
        int timeoutMillis = connection.getBusyTimeout();
        connection.setBusyTimeout(0);
        try {
            execute("PRAGMA wal_checkpoint(TRUNCATE)");
        } finally {
            connection.setBusyTimeout(timeoutMillis);
        }
    }

    private void refuseIfFound(String query) throws SQLException {
        try (var prepared = connection.prepareStatement(query);
                var found = prepared.executeQuery()) {
            if (found.next()) {
                throw refusal(found.getString(1));
            }
        }
    }

    private void execute(String script) throws SQLException {
        connection.getDatabase()._exec(script);
    }

    static boolean isStatementError(SQLException e) {
        return STATEMENT_ERRORS.contains(e.getErrorCode());
    }

    static SQLException refusal(String reason) {
        return new SQLException(reason, null, Codes.SQLITE_ERROR);
    }

    @Override
    public void close() throws SQLException {
        try (timeFunctions) {
            connection.close();
        }
    }
}
