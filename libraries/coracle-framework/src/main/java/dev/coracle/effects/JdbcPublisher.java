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
 * A publisher that writes each event to a database exactly once, even while an old and a new leader are publishing
 * concurrently. It skips duplicates by storing the ID of the last event from each source (emitting group), in the same
 * transaction as the application's statements. The application creates one table for those IDs per topic:
 *
 * <pre>{@code
 * CREATE TABLE payment_sources (source VARCHAR(16) NOT NULL PRIMARY KEY, last_id VARCHAR(100))
 * }</pre>
 *
 * <p>The publisher inserts the rows itself. One row records the topic's name, so that an attempt to use the table for a
 * second topic fails. On the module path, the application must require {@code java.sql}.
 *
 * @param <T> the type of the events
 */
public final class JdbcPublisher<T> implements Publisher<T> {
    /**
     * The application's callback that writes events to the database within the publisher's transaction.
     *
     * @param <T> the type of the events
     */
    @FunctionalInterface
    public interface Writer<T> {
        /**
         * Writes the events using the given connection. This method must propagate exceptions, and must not commit,
         * roll back or close the connection.
         *
         * @param events one or more events that a single group emitted, in order, none of which has been written before
         */
        void write(Connection connection, List<Event<T>> events) throws SQLException;
    }

    private final DataSource database;
    private final LastPublishedEventTable sources;
    private final Writer<T> writer;

    private JdbcPublisher(DataSource database, LastPublishedEventTable sources, Writer<T> writer) {
        this.database = Objects.requireNonNull(database, "database");
        this.sources = sources;
        this.writer = Objects.requireNonNull(writer, "writer");
    }

    /**
     * Creates a publisher that obtains a connection from the data source for each batch of events, and commits the
     * batch as one transaction.
     *
     * @param table the unquoted, optionally schema-qualified name of the table that stores the topic's last event IDs
     */
    public static <T> JdbcPublisher<T> of(DataSource database, Topic<T> topic, String table, Writer<T> writer) {
        return new JdbcPublisher<>(database, new LastPublishedEventTable(table, topic.name()), writer);
    }

    /**
     * Writes a batch of events exactly once, using a connection that the caller manages. Events that the database
     * already contains are skipped, and the rest are passed to {@code writer}.
     *
     * <p>If auto-commit is off, the writes join the caller's transaction, which the caller must commit before it
     * reports the batch as published. If auto-commit is on, this method runs its own transaction. Any failure rolls
     * back the whole transaction. If the rollback fails too, the connection is closed.
     *
     * @param connection a connection that no other thread uses during the call
     * @param table the unquoted, optionally schema-qualified name of the table that stores the topic's last event IDs
     */
    public static <T> void store(
            Connection connection, Topic<T> topic, String table, List<Event<T>> events, Writer<T> writer)
            throws SQLException {
        transact(
                connection,
                connection.getAutoCommit(),
                new LastPublishedEventTable(table, topic.name()),
                events,
                writer);
    }

    @Override
    public CompletionStage<?> publish(List<Event<T>> events) throws SQLException {
        try (Connection connection = database.getConnection()) {
            transact(connection, true, sources, events, writer);
        }
        return CompletableFuture.completedStage(true);
    }

    private static <T> void transact(
            Connection connection,
            boolean commits,
            LastPublishedEventTable sources,
            List<Event<T>> events,
            Writer<T> writer)
            throws SQLException {
        boolean autoCommit = connection.getAutoCommit();
        try {
            if (autoCommit) {
                connection.setAutoCommit(false);
            }
            // Process the event sources in sorted order, so that concurrent transactions lock their rows in the same
            // order and cannot deadlock.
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
            Connection connection, LastPublishedEventTable sources, List<Event<T>> events, Writer<T> writer)
            throws SQLException {
        LastPublishedEventTable.Row row = sources.lock(connection, events.get(0).source());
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
            // Store the last event ID after the application's writer has run, so that this statement detects an SQL
            // error that the writer swallowed. After such an error, PostgreSQL fails every further statement, but does
            // not always fail the commit.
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
            // The rollback failed, so the connection may still hold part of the batch uncommitted. Abort the
            // connection, so that nothing can commit that part later. Closing it is not enough, because some drivers
            // commit on close().
            try (connection) {
                connection.abort(Runnable::run);
            } catch (SQLException | RuntimeException notClosed) {
                suppress(failure, notClosed);
            }
        }
    }

    /**
     * Adds {@code later} to {@code failure} as a suppressed exception, unless both are the same object. A broken
     * connection may throw the same exception object twice.
     */
    private static void suppress(Throwable failure, Exception later) {
        if (!later.equals(failure)) {
            failure.addSuppressed(later);
        }
    }
}
