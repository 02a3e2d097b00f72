package dev.coracle.examples.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.coracle.CommandRefusedException;
import dev.coracle.EntryInfo;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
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
            DROP TABLE, so change that row too. To rebuild a table, rename the new one, not the old one',
            "table", parent) FROM pragma_foreign_key_check ORDER BY 1""";
    static final String BAD_SEQUENCE = """
            SELECT 'sqlite_sequence must only hold integers below 2^62' FROM sqlite_sequence
            WHERE typeof(seq) <> 'integer' OR max(seq, rowid) >= 1 << 62""";
    private static final String REPEATED_NAME = """
            SELECT 'SQLite renames repeated columns at random. Give them different names with AS'
            FROM pragma_table_info((SELECT name FROM sqlite_schema ORDER BY rowid DESC)) WHERE name GLOB '*:4'""";

    private final SQLiteConnection connection;
    private final SqliteTimeFunctions timeFunctions;
    private boolean version1; // Whether the command cannot have been logged by version 0.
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
    synchronized long apply(Sql.Request request, EntryInfo entry) throws SQLException {
        Sql.Transaction command = Sql.transactionOf(request);
        timeFunctions.setTime(entry.time().orElse(null));
        version1 = command.strict() || entry.requiredApplicationVersion() > 0;
        connection.setLimit(SQLiteLimits.SQLITE_LIMIT_LIKE_PATTERN_LENGTH, version1 ? MAX_PATTERN_BYTES : 50_000);
        if (foreignKeys == command.migration()) {
            foreignKeys = !foreignKeys;
            execute("PRAGMA foreign_keys = " + foreignKeys);
        }
        try {
            long changed = runCommand(request);
            execute("COMMIT");
            return changed;
        } catch (SQLException e) {
            rollBack();
            timeFunctions.checkHealthy();
            if (isStatementError(e)) {
                throw new CommandRefusedException(e.getMessage());
            }
            if (e.getErrorCode() == Codes.SQLITE_FULL && isFullWithoutDisk(request)) {
                throw new CommandRefusedException("AUTOINCREMENT has no keys left. Lower them in a migration");
            }
            throw e;
        }
    }

    private long runCommand(Sql.Request request) throws SQLException {
        Sql.Transaction command = Sql.transactionOf(request);
        long before = connection.getDatabase().total_changes();
        usedLastRowId = false;
        execute("BEGIN");
        if (request instanceof Sql.Part part) {
            execute("CREATE TABLE IF NOT EXISTS coracle_parts(number INTEGER PRIMARY KEY, migration, content)");
            if (part.number() < part.count()) {
                byte[] content = Sql.REQUESTS.encode(command);
                run(Sql.of("REPLACE INTO coracle_parts VALUES (?, ?, ?)", part.number(), part.migrationId(), content));
                return 0;
            }
            runStoredParts(part);
        }
        runStatements(command);
        if (command.migration()) {
            refuseIfFound(BROKEN_KEY);
        }
        return (int) (connection.getDatabase().total_changes() - before); // The driver reads only 32 bits.
    }

    private void runStoredParts(Sql.Part last) throws SQLException {
        for (int number = 1; number < last.count(); number++) {
            String query = "SELECT content FROM coracle_parts WHERE number = ? AND migration = ?";
            byte[] content = firstValue(Sql.of(query, number, last.migrationId()));
            if (content == null) {
                throw refusal("part " + number + " is missing. Unless the migration has run, send all its parts again");
            }
            runStatements((Sql.Transaction) Sql.REQUESTS.decode(content));
        }
        execute("DROP TABLE coracle_parts");
    }

    private void runStatements(Sql.Transaction command) throws SQLException {
        for (Sql.Statement statement : command.statements()) {
            SqlTokens sql = SqlTokens.split(statement.text()).get(0);
            boolean changesIndex = changesIndex(sql);
            if (command.strict()) {
                runStrictly(statement, sql);
            } else {
                run(statement);
            }
            if (changesIndex) {
                rebuildIndexes();
            }
        }
    }

    private void rebuildIndexes() throws SQLException {
        try {
            execute("REINDEX");
        } catch (SQLException e) {
            if (version1 || !isStatementError(e)) { // Version 0 accepted the column, even if it broke a unique index.
                throw e;
            }
        }
    }

    /**
     * Returns whether a statement adds a column whose name an index of version 0 has as a string in double quotes.
     * SQLite then reads it as the column, and finds the index corrupt unless it is rebuilt.
     */
    private boolean changesIndex(SqlTokens statement) throws SQLException {
        Matcher added = SqlRules.ADD_COLUMN.matcher(statement.tokens());
        if (!added.lookingAt()) {
            return false;
        }
        byte[] schema = firstValue(Sql.of("SELECT group_concat(sql, char(10) || ';') FROM sqlite_schema"));
        Pattern use =
                Pattern.compile("^[^(]*? [\"']?\\Q" + added.group(1) + "\\E \\(.* \"\\Q" + added.group(2) + "\\E ");
        return schema != null
                && SqlTokens.split(new String(schema, UTF_8)).stream()
                        .anyMatch(sql -> sql.has(SqlRules.QUOTES_IN_INDEX) && sql.has(use));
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

    private void runStrictly(Sql.Statement statement, SqlTokens sql) throws SQLException {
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
    private boolean isFullWithoutDisk(Sql.Request request) throws SQLException {
        execute("PRAGMA cache_spill = OFF; PRAGMA temp_store = MEMORY");
        try {
            runCommand(request);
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
        byte[] reason = firstValue(Sql.of(query));
        if (reason != null) {
            throw refusal(new String(reason, UTF_8));
        }
    }

    private byte @Nullable [] firstValue(Sql.Statement query) throws SQLException {
        try (var prepared = query.prepare(connection);
                var found = prepared.executeQuery()) {
            return found.next() ? found.getBytes(1) : null;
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
