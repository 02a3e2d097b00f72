package dev.coracle.effects;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import javax.sql.DataSource;

/**
 * A publisher that stores each event exactly once in a database, also while an old and a new leader publish at the same time. It
 * keeps the last id of each source in the transaction of the application's statements, in a table that the application creates for
 * each topic:
 *
 * <pre>{@code
 * CREATE TABLE payment_sources (source VARCHAR(16) NOT NULL PRIMARY KEY, last_id VARCHAR(100))
 * }</pre>
 *
 * <p>It adds the rows itself. One of them names the topic, so that a second topic is refused. On the module path, the application
 * must require {@code java.sql}.
 *
 * @param <T> the type of the topic
 */
public final class JdbcPublisher<T> implements Publisher<T> {
    /**
     * The application's statements.
     *
     * @param <T> the type of the topic
     */
    @FunctionalInterface
    public interface Writer<T> {
        /**
         * Writes events through this connection. It must let failures pass, and must not commit, roll back or close.
         *
         * @param events at least one, all of one source and in their order; the database has none of them
         */
        void write(Connection connection, List<Event<T>> events) throws SQLException;
    }

    private final DataSource database;
    private final SourceTable sources;
    private final Writer<T> writer;

    private JdbcPublisher(DataSource database, SourceTable sources, Writer<T> writer) {
        this.database = Objects.requireNonNull(database, "database");
        this.sources = sources;
        this.writer = Objects.requireNonNull(writer, "writer");
    }

    /**
     * A publisher that takes a connection for each batch, and commits it.
     *
     * @param table the unquoted name of the topic's table, perhaps with its schema
     */
    public static <T> JdbcPublisher<T> of(DataSource database, Topic<T> topic, String table, Writer<T> writer) {
        return new JdbcPublisher<>(database, new SourceTable(table, topic.name()), writer);
    }

    /**
     * Gives the writer those events of a batch that the database does not have. Without auto-commit this is a part of the caller's
     * transaction, which the caller must commit before its publisher returns. With auto-commit it is a transaction of its own.
     *
     * <p>Any failure rolls the whole transaction back. If that fails too, the connection is closed.
     *
     * @param connection no other thread may use it meanwhile
     * @param table the unquoted name of the topic's table, perhaps with its schema
     */
    public static <T> void store(
            Connection connection, Topic<T> topic, String table, List<Event<T>> events, Writer<T> writer)
            throws SQLException {
        transact(connection, connection.getAutoCommit(), new SourceTable(table, topic.name()), events, writer);
    }

    @Override
    public CompletionStage<?> publish(List<Event<T>> events) throws SQLException {
        try (Connection connection = database.getConnection()) {
            transact(connection, true, sources, events, writer);
        }
        return CompletableFuture.completedStage(true);
    }

    private static <T> void transact(
            Connection connection, boolean commits, SourceTable sources, List<Event<T>> events, Writer<T> writer)
            throws SQLException {
        boolean autoCommit = connection.getAutoCommit();
        try {
            if (autoCommit) {
                connection.setAutoCommit(false);
            }
            // Sorted, so that all transactions lock the rows in the same order.
            Map<String, List<Event<T>>> bySource =
                    events.stream().collect(Collectors.groupingBy(Event::source, TreeMap::new, Collectors.toList()));
            for (List<Event<T>> ofSource : bySource.values()) {
                writeNew(connection, sources, ofSource, writer);
            }
            if (commits) {
                connection.commit();
            }
            if (autoCommit) {
                connection.setAutoCommit(true);
            }
        } catch (Throwable failure) {
            rollBack(connection, autoCommit, failure);
            throw failure;
        }
    }

    private static <T> void writeNew(
            Connection connection, SourceTable sources, List<Event<T>> events, Writer<T> writer) throws SQLException {
        SourceTable.Row row = sources.lock(connection, events.get(0).source());
        EffectId last = row.lastId();
        List<Event<T>> fresh = new ArrayList<>();
        for (Event<T> event : events) {
            if (event.id().isAfter(last)) {
                fresh.add(event);
                last = event.id();
            }
        }
        if (!fresh.isEmpty()) {
            writer.write(connection, List.copyOf(fresh));
            // After the writer: if that has swallowed a failure, PostgreSQL fails this statement, but not always the
            // commit.
            sources.advance(connection, row, last);
        }
    }

    private static void rollBack(Connection connection, boolean autoCommit, Throwable failure) {
        try {
            connection.rollback();
            if (autoCommit) {
                connection.setAutoCommit(true);
            }
        } catch (SQLException | RuntimeException notRolledBack) {
            suppress(failure, notRolledBack);
            // Any further use could commit half a batch, and with some drivers so does a plain close.
            try (connection) {
                connection.abort(Runnable::run);
            } catch (SQLException | RuntimeException notClosed) {
                suppress(failure, notClosed);
            }
        }
    }

    /** A broken connection may throw the same object at each call. */
    private static void suppress(Throwable failure, Exception later) {
        if (!later.equals(failure)) {
            failure.addSuppressed(later);
        }
    }
}
