package dev.coracle.examples.sqlite;

import dev.coracle.Codec;
import dev.coracle.CommandRefusedException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The requests and results of the replicated database. */
public final class Sql {
    /** A command or a query. */
    public sealed interface Request {}

    /**
     * A command, whose statements run in one transaction. Create it with {@link #transaction} or {@link #migration}.
     *
     * @param strict whether schema changes are checked while they are applied, which version 0 cannot do
     * @param migration whether a strict command runs with foreign keys off, and checks them before the commit
     */
    public record Transaction(List<Statement> statements, boolean strict, boolean migration) implements Request {
        /** Creates a command in the format of version 0. */
        public Transaction(List<Statement> statements) {
            this(statements, false, false);
        }
    }

    /** A command that stores a part of a migration. The last part, whose number equals the count, runs them all. */
    public record Part(String migrationId, int number, int count, Transaction content) implements Request {}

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
                throw SqliteWriter.refusal("a statement needs one value for each parameter");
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
        @Nullable
        Object value();

        /** A value of type {@code TEXT}, or {@code NULL}. */
        record Text(@Nullable String value) implements Value {}

        /** A value of type {@code INTEGER}. */
        record Whole(Long value) implements Value {}

        /** A value of type {@code REAL}. */
        record Real(Double value) implements Value {}

        /** A value of type {@code BLOB}. */
        @SuppressWarnings("ArrayRecordComponent") // Values are never compared.
        record Blob(byte[] value) implements Value {}
    }

    /**
     * The number of rows that a command has changed, or the rows of a query.
     *
     * @param rows the values as text. SQL's {@code NULL} is empty, and a BLOB is hexadecimal, as from {@code hex()}
     * @param blobs the positions of the BLOBs, counted row by row from 0
     */
    public record Result(long changed, List<List<Optional<String>>> rows, Set<Integer> blobs) {
        /** Returns the bytes of a BLOB, or the UTF-8 text of another value. Rows and columns are counted from 0. */
        public Optional<byte[]> bytes(int row, int column) {
            Optional<String> value = rows.get(row).get(column);
            return blobs.contains(row * rows.get(row).size() + column)
                    ? value.map(HexFormat.of()::parseHex)
                    : value.map(text -> text.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** The codec of commands and queries. */
    public static final Codec<Request> REQUESTS = Codec.records(Request.class);

    /** The codec of results. */
    public static final Codec<Result> RESULTS = Codec.records(Result.class);

    /** The {@code applicationVersion} of a member. Version 0 has no migrations, triggers or time functions. */
    public static final int VERSION = 1;

    private static final int PART_BYTES = 256 << 10;

    private Sql() {}

    /**
     * Returns a statement with a {@code String}, {@code int}, {@code long}, {@code double}, {@code byte[]} or
     * {@code null} for each {@code ?}.
     */
    public static Statement of(String text, @Nullable Object @Nullable ... values) {
        @Nullable Object[] all = values == null ? new Object[1] : values; // Java passes a single null as the array.
        return new Statement(text, Stream.of(all).map(Sql::valueOf).toList());
    }

    private static Value valueOf(@Nullable Object value) {
        if (value == null || value instanceof String) {
            return new Value.Text((String) value);
        }
        if (value instanceof Integer || value instanceof Long) {
            return new Value.Whole(((Number) value).longValue());
        }
        if (value instanceof Double real) {
            return new Value.Real(real);
        }
        if (value instanceof byte[] bytes) {
            return new Value.Blob(bytes.clone());
        }
        throw new IllegalArgumentException("a value must be a String, int, long, double, byte[] or null: " + value);
    }

    /** Returns a command that runs all the statements or none. If one drops a table, it is a {@link #migration}. */
    public static Transaction transaction(Statement... statements) {
        boolean strict = false;
        boolean migration = false;
        for (Statement statement : statements) {
            for (SqlTokens sql : SqlTokens.split(statement.text())) {
                strict |= SqlRules.needsStrict(sql) || SqlRules.isNew(statement);
                migration |= sql.has(SqlRules.DROP_TABLE);
            }
        }
        return new Transaction(List.of(statements), strict, migration);
    }

    /**
     * Returns a command that runs a script, such as the output of {@code sqlite3 .dump}, in one transaction. Foreign
     * keys are off, so nothing cascades. The command is refused if it leaves a foreign key violated.
     */
    public static Transaction migration(String script) {
        return new Transaction(SqlRules.statementsOfScript(script), true, true);
    }

    /** Splits a {@link #migration} into commands that fit into log entries. Propose them one after another. */
    public static List<Part> migrationInParts(String script) {
        List<List<Statement>> groups = new ArrayList<>();
        int bytes = 0;
        for (Statement statement : migration(script).statements()) {
            int size = REQUESTS.encode(statement).length;
            bytes += size;
            if (groups.isEmpty() || bytes > PART_BYTES) {
                groups.add(new ArrayList<>());
                bytes = size;
            }
            groups.get(groups.size() - 1).add(statement);
        }
        String id = UUID.randomUUID().toString();
        List<Part> parts = new ArrayList<>();
        groups.forEach(
                group -> parts.add(new Part(id, parts.size() + 1, groups.size(), new Transaction(group, true, true))));
        return parts;
    }

    /** Refuses a command that could have different results on different members, or could stop them. */
    public static void checkCommand(Request request) {
        if (request instanceof Statement) {
            throw new CommandRefusedException("a command must be a transaction. Use Sql.transaction or Sql.migration");
        }
        Transaction transaction = transactionOf(request);
        transaction.statements().forEach(statement -> SqlRules.checkCommand(statement, transaction));
    }

    static Transaction transactionOf(Request command) {
        return command instanceof Part part ? part.content() : (Transaction) command;
    }

    /** Returns the application version that a command needs. */
    public static int commandVersion(Request request) {
        if (!(request instanceof Transaction command)) {
            return request instanceof Part ? 1 : 0;
        }
        boolean hasNewFields = command.strict() || command.migration();
        return hasNewFields || command.statements().stream().anyMatch(SqlRules::isNew) ? 1 : 0;
    }
}
