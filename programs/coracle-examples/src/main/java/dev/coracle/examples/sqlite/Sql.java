package dev.coracle.examples.sqlite;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteUpdateListener;
import org.sqlite.core.DB;

/** The requests and results of the replicated database, and the rules for the SQL in them. */
public final class Sql {
    /** A command or a query. */
    public sealed interface Request {}

    /** A command, whose statements run in one transaction. */
    public record Transaction(List<Statement> statements) implements Request {
        /** Runs the statements without committing them, and returns the number of changed rows. */
        public long execute(Connection connection) throws SQLException {
            DB database = connection.unwrap(SQLiteConnection.class).getDatabase();
            AtomicBoolean usedLastRowId = new AtomicBoolean();
            SQLiteUpdateListener listener =
                    (type, schema, table, rowId) -> usedLastRowId.compareAndSet(false, rowId == Long.MAX_VALUE);
            long before = database.total_changes();
            database.addUpdateListener(listener);
            try {
                for (Statement statement : statements) {
                    try (PreparedStatement prepared = statement.prepare(connection)) {
                        prepared.execute();
                    }
                    if (usedLastRowId.get()) {
                        throw new SQLException("the largest row ID makes later ones random", null, SQLITE_ERROR);
                    }
                }
            } finally {
                database.removeUpdateListener(listener);
            }
            // The driver reads only 32 bits of the counter.
            return (int) (database.total_changes() - before);
        }
    }

    /** One SQL statement, with a value for each {@code ?}. A {@code SELECT} is sent as a query. */
    public record Statement(String text, List<Value> values) implements Request {
        /** Rejects nulls, which would stop every member when the statement is applied. */
        public Statement {
            values = List.copyOf(values);
        }

        PreparedStatement prepare(Connection connection) throws SQLException {
            PreparedStatement prepared = connection.prepareStatement(text);
            if (prepared.getParameterMetaData().getParameterCount() != values.size()) {
                prepared.close();
                throw new SQLException("a statement needs one value for each parameter", null, SQLITE_ERROR);
            }
            for (int i = 0; i < values.size(); i++) {
                prepared.setObject(i + 1, values.get(i).value());
            }
            return prepared;
        }
    }

    /** A parameter's value. It keeps its type, because SQLite regards every number as less than any text. */
    public sealed interface Value {
        /** Returns the object to bind. */
        Object value();

        /** A value of type {@code TEXT}. */
        record Text(String value) implements Value {}

        /** A value of type {@code INTEGER}. */
        record Whole(Long value) implements Value {}

        /** A value of type {@code REAL}. */
        record Real(Double value) implements Value {}
    }

    /** The number of rows that a command has changed, or the rows of a query. SQL's {@code NULL} is an empty value. */
    public record Result(long changed, List<List<Optional<String>>> rows) {}

    /** The codec of commands and queries. */
    public static final Codec<Request> REQUESTS = Codec.records(Request.class);

    /** The codec of results. */
    public static final Codec<Result> RESULTS = Codec.records(Result.class);

    private static final int SQLITE_ERROR = 1;
    private static final Pattern WRITE = Pattern.compile("(?i)\\s*(insert|update|delete|replace|create|drop|alter)\\b");
    private static final Pattern READ = Pattern.compile("(?i)\\s*(select|with)\\b");

    /**
     * Matches SQL that depends on the member, ends the transaction, or can fail with the error of a broken disk, and the
     * syntax that could hide such SQL.
     */
    private static final Pattern FORBIDDEN = Pattern.compile("(?i);|--|/\\*|\\x00"
            + "|\\b(current_(date|time|timestamp)|temp|temporary|rollback|dbstat|(pragma|sqlite)_\\w+)\\b"
            + "|\\b(autoincrement|virtual\\W+table)\\b"
            + "|\\b(random|randomblob|date|time|datetime|julianday|unixepoch|strftime|timediff"
            + "|changes|total_changes|last_insert_rowid|fts3_tokenizer|fts5_source_id)[^\\w(),]*\\(");

    private Sql() {}

    /** Returns a statement with a {@code String}, {@code int}, {@code long} or {@code double} for each {@code ?}. */
    public static Statement of(String text, Object... values) {
        return new Statement(text, Stream.of(values).map(Sql::valueOf).toList());
    }

    private static Value valueOf(Object value) {
        if (value instanceof String text) {
            return new Value.Text(text);
        }
        if (value instanceof Integer || value instanceof Long) {
            return new Value.Whole(((Number) value).longValue());
        }
        if (value instanceof Double real) {
            return new Value.Real(real);
        }
        throw new IllegalArgumentException("a value must be a String, an int, a long or a double: " + value);
    }

    /** Returns a command that runs all the statements or none. */
    public static Transaction transaction(Statement... statements) {
        return new Transaction(List.of(statements));
    }

    /** Refuses a command that could have different results on different members. */
    public static void checkCommand(Request request) {
        if (!(request instanceof Transaction transaction)) {
            throw new CommandRefusedException("a command must be a transaction");
        }
        for (Statement statement : transaction.statements()) {
            if (!WRITE.matcher(statement.text()).lookingAt()) {
                throw new CommandRefusedException("a command may only change rows and tables");
            }
            Matcher forbidden = FORBIDDEN.matcher(statement.text());
            if (forbidden.find()) {
                throw new CommandRefusedException(
                        "a command must not contain \"" + forbidden.group() + "\". Pass values as parameters");
            }
        }
    }

    /** Returns a query, or refuses a request that is no {@code SELECT}. */
    public static Statement checkQuery(Request request) {
        if (request instanceof Statement query && READ.matcher(query.text()).lookingAt()) {
            return query;
        }
        throw new CommandRefusedException("a query must be a SELECT");
    }
}
