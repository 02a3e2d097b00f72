package dev.coracle.examples.sqlite;

import dev.coracle.EntryInfo;
import dev.coracle.StateMachine.PinnedState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** A state machine whose commands pass through the codec and the check, as they do on a member. */
final class TestDatabase implements AutoCloseable {
    static final Instant TIME = Instant.parse("2001-02-03T04:05:06.789Z");

    /** Returns the first column of a query's rows. */
    interface Reader {
        List<String> column(String query) throws SQLException;
    }

    final SqliteStateMachine machine = new SqliteStateMachine();

    TestDatabase(Path directory) throws IOException, SQLException {
        machine.open(Files.createDirectories(directory));
    }

    long apply(Sql.Request command) {
        Sql.Request decoded = Sql.REQUESTS.decode(Sql.REQUESTS.encode(command));
        Sql.checkCommand(decoded);
        return machine.apply(decoded, EntryInfo.of(1, TIME)).changed();
    }

    long execute(String text, Object... values) {
        return apply(Sql.transaction(Sql.of(text, values)));
    }

    long migrate(String script) {
        return apply(Sql.migration(script));
    }

    CompletableFuture<Sql.Result> query(String text, Object... values) {
        return machine.queryAsync(Sql.of(text, values), Duration.ofHours(1)).toCompletableFuture();
    }

    List<String> column(String query) {
        return column(query(query).join());
    }

    String value(String query) {
        return column(query).get(0);
    }

    /** Replaces the state with its own snapshot, which also replaces the connection. */
    void restore() throws IOException {
        machine.restore(new ByteArrayInputStream(bytes(machine.snapshot())));
    }

    @Override
    public void close() throws SQLException {
        machine.close();
    }

    static byte[] bytes(PinnedState state) throws IOException {
        try (state) {
            var out = new ByteArrayOutputStream();
            state.writeTo(out);
            return out.toByteArray();
        }
    }

    static List<String> column(Sql.Result result) {
        return result.rows().stream().map(row -> row.get(0).orElse("NULL")).toList();
    }

    static Reader reader(Connection plain) {
        return query -> {
            List<String> values = new ArrayList<>();
            try (var prepared = plain.prepareStatement(query);
                    var found = prepared.executeQuery()) {
                while (found.next()) {
                    values.add(found.getString(1));
                }
            }
            return values;
        };
    }

    /** Returns the schema and all rows, with the type of each value. */
    static List<String> content(Reader reader) throws SQLException {
        List<String> lines =
                new ArrayList<>(reader.column("SELECT name || ': ' || quote(sql) FROM sqlite_schema ORDER BY 1"));
        for (String table : reader.column("SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY 1")) {
            String row = reader.column("SELECT name FROM pragma_table_info('" + table + "')").stream()
                    .map(column -> "quote([" + column + "])")
                    .collect(Collectors.joining(" || ',' || "));
            lines.addAll(reader.column("SELECT '" + table + ": ' || " + row + " FROM [" + table + "] NOT INDEXED"));
        }
        return lines;
    }
}
