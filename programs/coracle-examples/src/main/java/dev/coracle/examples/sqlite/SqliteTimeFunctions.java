package dev.coracle.examples.sqlite;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;
import org.sqlite.core.Codes;

/**
 * Replaces a connection's time functions with ones that use the log entry's time. Each substitutes that time for "now",
 * and calls the original on another connection. They are not declared deterministic, so SQLite keeps them out of indexes.
 */
final class SqliteTimeFunctions implements AutoCloseable {
    static final Set<String> NAMES = Set.of(
            "date time datetime julianday unixepoch strftime timediff current_date current_time current_timestamp"
                    .split(" "));
    static final String NO_TIME_ZONE = "'localtime' and 'utc' use a member's time zone. Store UTC, or add an offset";

    private final Connection originals = DriverManager.getConnection("jdbc:sqlite::memory:");
    private @Nullable Instant now;
    private @Nullable Throwable failure;

    SqliteTimeFunctions(Connection connection) throws SQLException {
        for (String name : NAMES) {
            int arguments = name.startsWith("current_") ? 0 : name.equals("timediff") ? 2 : -1;
            String original = name.replace("current_", "").replace("timestamp", "datetime");
            Function.create(connection, name, new Replacement(original), arguments, 0);
        }
    }

    void setTime(@Nullable Instant time) {
        now = time;
    }

    /** Throws if a function has failed on this member alone, which SQLite reports as an error in the statement. */
    void checkHealthy() throws SQLException {
        if (failure != null) {
            throw new SQLException("a time function failed: " + failure, failure);
        }
    }

    @Override
    public void close() throws SQLException {
        originals.close();
    }

    private final class Replacement extends Function {
        private final String name;

        Replacement(String name) {
            this.name = name;
        }

        @Override
        protected void xFunc() throws SQLException {
            try (var query = originalCall().prepare(originals);
                    var found = query.executeQuery()) {
                found.next();
                Object value = found.getObject(1);
                if (value instanceof Double real) {
                    result(real);
                } else if (value instanceof Number whole) {
                    result(whole.longValue());
                } else {
                    result((String) value);
                }
            } catch (Throwable e) {
                failure = e; // Set this first, because anything else can run out of memory again.
                if (!(e instanceof SQLException error && SqliteWriter.isStatementError(error))) {
                    throw e;
                }
                error(error.getMessage());
                failure = null;
            }
        }

        private Sql.Statement originalCall() throws SQLException {
            List<@Nullable Object> values = new ArrayList<>();
            for (int i = 0; i < args(); i++) {
                values.add(
                        switch (value_type(i)) {
                            case Codes.SQLITE_NULL -> null;
                            case Codes.SQLITE_INTEGER -> value_long(i);
                            case Codes.SQLITE_FLOAT -> value_double(i);
                            default -> value_text(i).split("\0", 2)[0]; // SQLite ignores the text after a NUL.
                        });
            }
            substituteTime(values);
            String parameters = ",?".repeat(values.size()).replaceFirst(",", "");
            return Sql.of("SELECT " + name + "(" + parameters + ")", values.toArray());
        }

        private void substituteTime(List<@Nullable Object> values) throws SQLException {
            int first = name.equals("strftime") ? 1 : 0;
            if (values.size() == first) {
                values.add("now");
            }
            boolean isNow = false; // The modifier 'utc' does not change the current time.
            for (int i = first; i < values.size(); i++) {
                String text = values.get(i) instanceof String string ? string.toLowerCase(Locale.ROOT) : "";
                if (i > first && !name.equals("timediff")) {
                    if (text.equals("localtime") || (text.equals("utc") && !isNow)) {
                        throw SqliteWriter.refusal(NO_TIME_ZONE);
                    }
                } else if (text.equals("now") || text.equals("subsec") || text.equals("subsecond")) {
                    if (now == null) {
                        throw SqliteWriter.refusal("the log entry has no time. Pass the time as a parameter");
                    }
                    isNow = true;
                    values.set(i, now.toString());
                    if (!text.equals("now") && !name.equals("timediff")) {
                        values.add("subsec");
                    }
                }
            }
        }
    }
}
