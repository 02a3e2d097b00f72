package dev.coracle.effects;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The database table in which a {@link JdbcPublisher} stores the ID of the last event written from each source
 * (emitting group).
 *
 * <p>To work on all databases, the SQL uses no vendor-specific syntax. It never sorts strings, because their order
 * depends on the collation, and never stores empty strings, because Oracle treats them as NULL.
 */
final class LastPublishedEventTable {
    private static final Pattern NAME = Pattern.compile("[\\p{L}_][\\p{L}\\d_$]*(\\.[\\p{L}_][\\p{L}\\d_$]*){0,2}");

    /**
     * The primary key of the special row that stores the topic's name. All other rows are keyed by hexadecimal source
     * IDs, so this key cannot collide with them.
     */
    private static final String TOPIC_ROW = "topic";

    private static final String SERIALIZATION_FAILURE = "40001";

    /**
     * A row of the table, which holds the ID of the last event written from one source.
     *
     * @param text the value of the {@code last_id} column, which may be null or blank if the application inserted the
     *     row
     */
    record Row(String source, @Nullable String text) {
        EffectId lastId() {
            return text == null || text.isBlank() ? EffectId.NONE : EffectId.parse(text);
        }
    }

    private final String table;
    private final String topic;

    LastPublishedEventTable(String table, String topic) {
        if (!NAME.matcher(table).matches()) {
            throw new IllegalArgumentException("table: \"" + table
                    + "\" must be an unquoted name, such as payment_sources or shop.payment_sources");
        }
        this.table = table;
        this.topic = topic;
    }

    /**
     * Locks and reads the row that holds the last event ID of the given source, inserting the row if it is missing. If
     * two transactions insert the row concurrently, one of them fails with a primary key violation.
     */
    Row lock(Connection connection, String source) throws SQLException {
        // Lock with a no-op UPDATE. Not all databases support SELECT FOR UPDATE, and SQLite waits for other writers
        // only if the transaction has not read anything yet.
        update(connection, "UPDATE " + table + " SET last_id = last_id WHERE source = ?", source);
        String owner =
                String.valueOf(readOrAdd(connection, TOPIC_ROW, topic).text()).strip();
        if (!owner.equals(topic)) {
            throw new SQLException("table: " + table + " has the ids of the topic \"" + owner
                    + "\", and must not serve \"" + topic + "\" too; give each topic its own table");
        }
        return readOrAdd(connection, source, EffectId.NONE.toString());
    }

    /**
     * Stores the ID of the last event written from a source, and fails if the source's row has changed since it was
     * read. The row can change despite {@link #lock}: if another transaction inserts it between that method's UPDATE
     * and SELECT, the row is read without being locked.
     */
    void advance(Connection connection, Row row, EffectId last) throws SQLException {
        String sql = "UPDATE " + table + " SET last_id = ? WHERE source = ? AND last_id ";
        String before = row.text();
        int changed = before == null
                ? update(connection, sql + "IS NULL", last.toString(), row.source())
                : update(connection, sql + "= ?", last.toString(), row.source(), before);
        if (changed != 1) {
            throw new SQLTransactionRollbackException(
                    "another transaction has changed the source " + row.source() + " in " + table + "; retry the batch",
                    SERIALIZATION_FAILURE);
        }
    }

    private Row readOrAdd(Connection connection, String source, String initial) throws SQLException {
        try (PreparedStatement select =
                connection.prepareStatement("SELECT last_id FROM " + table + " WHERE source = ?")) {
            select.setString(1, source);
            try (ResultSet rows = select.executeQuery()) {
                if (rows.next()) {
                    Row row = new Row(source, rows.getString(1));
                    if (rows.next()) {
                        throw new SQLException("table: " + table + " has several rows for \"" + source
                                + "\"; keep the one with the greatest last_id, and make source the primary key");
                    }
                    return row;
                }
            }
        }
        update(connection, "INSERT INTO " + table + " (source, last_id) VALUES (?, ?)", source, initial);
        return new Row(source, initial);
    }

    private static int update(Connection connection, String sql, String... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setString(i + 1, values[i]);
            }
            return statement.executeUpdate();
        }
    }
}
