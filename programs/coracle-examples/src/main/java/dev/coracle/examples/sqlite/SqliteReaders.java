package dev.coracle.examples.sqlite;

import dev.coracle.CommandRefusedException;
import dev.coracle.DiskStateMachine.StorageFailedException;
import dev.coracle.StateMachine.PinnedState;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteLimits;
import org.sqlite.core.Codes;

/**
 * Reads an SQLite database while commands change it. Each read begins a transaction, and sees that state on whichever
 * thread it continues. The methods are called between two commands, on the thread that applies them.
 */
final class SqliteReaders {
    private interface ViewWriter {
        void write(SQLiteConnection view, OutputStream out) throws SQLException, IOException;
    }

    /** The size of the write-ahead log above which new queries wait for it to be emptied. */
    static final int LOG_LIMIT_BYTES = 8 << 20;

    private static final int THREADS = 4;
    private static final int MAX_QUERIES = 256;
    private static final int MAX_IDLE_CONNECTIONS = 32; // Each has a cache of up to 2 MB.
    private static final int MAX_RESULT_SIZE = 4 << 20;
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    private final Path file;
    private final SqliteWriter writer;
    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    private final ExecutorService truncator = Executors.newSingleThreadExecutor();
    private final Semaphore permits = new Semaphore(MAX_QUERIES); // One for each unfinished query.
    private final Semaphore views = new Semaphore(MAX_QUERIES); // One for each query that has begun its transaction.
    private final Queue<SQLiteConnection> idle = new ArrayBlockingQueue<>(MAX_IDLE_CONNECTIONS);
    private CompletableFuture<Void> truncation = CompletableFuture.completedFuture(null);
    private volatile long nextTruncationBytes = LOG_LIMIT_BYTES;
    private volatile boolean closed;

    SqliteReaders(Path file, SqliteWriter writer) {
        this.file = file;
        this.writer = writer;
    }

    /** Starts a query, which ends at the latest when its time is up or {@link #close} is called. */
    CompletionStage<Sql.Result> select(Sql.Statement query, Duration timeLeft) {
        if (!permits.tryAcquire()) {
            throw new CommandRefusedException("too many queries are running. Try again later");
        }
        long startNanos = System.nanoTime();
        ProgressHandler deadline = new ProgressHandler() {
            @Override
            protected int progress() {
                Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
                return closed || elapsed.compareTo(timeLeft) > 0 ? 1 : 0;
            }
        };
        // The copy keeps a caller's cancellation from skipping the release.
        return truncation
                .thenCompose(ignored -> start(query, deadline))
                .whenComplete((result, failure) -> permits.release())
                .copy();
    }

    private CompletableFuture<Sql.Result> start(Sql.Statement query, ProgressHandler deadline) {
        SQLiteConnection view = begin(idle.poll());
        views.acquireUninterruptibly();
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return run(view, query, deadline);
                    } catch (SQLException e) {
                        throw failure(e);
                    } finally {
                        views.release();
                    }
                },
                threads);
    }

    /** Runs a query, and keeps its connection for another one unless it fails. */
    private Sql.Result run(SQLiteConnection view, Sql.Statement query, ProgressHandler deadline) throws SQLException {
        boolean kept = false;
        try {
            // This reloads a changed schema. With the old one, SQLite could refuse a valid query.
            view.getDatabase()._exec("SELECT 1 FROM sqlite_schema LIMIT 0");
            ProgressHandler.setHandler(view, 10_000, deadline);
            Sql.Result result = rows(view, query);
            ProgressHandler.clearHandler(view);
            view.rollback();
            kept = idle.offer(view);
            return result;
        } finally {
            if (!kept) {
                view.close();
            }
        }
    }

    private RuntimeException failure(SQLException e) {
        int code = e.getErrorCode();
        if (SqliteWriter.isStatementError(e) || code == Codes.SQLITE_INTERRUPT || code == Codes.SQLITE_READONLY) {
            return new CommandRefusedException(e.getMessage());
        }
        String text = "SQLite cannot read " + file + ": " + e.getMessage();
        boolean broken = code == Codes.SQLITE_IOERR || code == Codes.SQLITE_CORRUPT;
        return broken ? new StorageFailedException(text, new IOException(e)) : new IllegalStateException(text, e);
    }

    /**
     * Empties the write-ahead log in the background if it is too large. SQLite cannot reuse the log while queries
     * overlap, so new queries wait for the running ones. So that a slow query does not hold up all others, they wait
     * only one second for each {@link #LOG_LIMIT_BYTES}, and then not again before the log has doubled.
     */
    void limitLog() {
        long bytes = logBytes();
        if (bytes <= LOG_LIMIT_BYTES) {
            nextTruncationBytes = LOG_LIMIT_BYTES;
        } else if (bytes > nextTruncationBytes && truncation.isDone()) {
            truncation = CompletableFuture.runAsync(() -> truncateLog(bytes / LOG_LIMIT_BYTES), truncator);
        }
    }

    private void truncateLog(long waitSeconds) {
        try {
            if (views.tryAcquire(MAX_QUERIES, waitSeconds, TimeUnit.SECONDS)) {
                views.release(MAX_QUERIES);
                writer.truncateLog();
            }
        } catch (SQLException | InterruptedException e) {
            System.getLogger(getClass().getName()).log(System.Logger.Level.WARNING, "Cannot empty SQLite's log", e);
        }
        nextTruncationBytes = Math.max(LOG_LIMIT_BYTES, 2 * logBytes());
    }

    private long logBytes() {
        return Path.of(file + "-wal").toFile().length();
    }

    private static Sql.Result rows(SQLiteConnection view, Sql.Statement query) throws SQLException {
        view.setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, MAX_RESULT_SIZE);
        view.setLimit(SQLiteLimits.SQLITE_LIMIT_LIKE_PATTERN_LENGTH, SqliteWriter.MAX_PATTERN_BYTES);
        List<List<Optional<String>>> rows = new ArrayList<>();
        Set<Integer> blobs = new HashSet<>();
        long size = 0;
        try (var prepared = query.prepare(view);
                ResultSet found = prepared.executeQuery()) {
            int columns = found.getMetaData().getColumnCount();
            while (found.next()) {
                List<Optional<String>> row = new ArrayList<>();
                for (int column = 1; column <= columns; column++) {
                    Object value = found.getObject(column);
                    String text = value instanceof byte[] bytes ? HEX.formatHex(bytes) : found.getString(column);
                    if (value instanceof byte[]) {
                        blobs.add(rows.size() * columns + row.size());
                    }
                    row.add(Optional.ofNullable(text));
                    size += 16 + (text == null ? 0 : text.length()) / (value instanceof byte[] ? 2 : 1);
                    if (size > MAX_RESULT_SIZE) {
                        throw SqliteWriter.refusal("the result is too large: add a LIMIT");
                    }
                }
                rows.add(row);
            }
        }
        return new Sql.Result(0, rows, blobs);
    }

    /** Captures the database file. SQLite can copy it only to another file, which is deleted afterward. */
    PinnedState pinCopy() {
        Path copy = file.resolveSibling("snapshot.sqlite");
        return pin((view, out) -> {
            try {
                int code = view.getDatabase().backup("main", copy.toString(), null);
                if (code != 0) {
                    throw new IOException("SQLite cannot write " + copy + ": error " + code);
                }
                Files.copy(copy, out);
            } finally {
                Files.deleteIfExists(copy);
            }
        });
    }

    /** Captures the schema and all rows, in a form that is the same on all members. */
    PinnedState pinRows() {
        return pin((view, out) -> {
            DataOutputStream data = new DataOutputStream(new BufferedOutputStream(out));
            writeRows(view, "SELECT name, sql FROM sqlite_schema ORDER BY name", data);
            String tables = "SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0 ORDER BY name";
            for (List<Optional<String>> table : rows(view, Sql.of(tables)).rows()) {
                String name = table.get(0).orElseThrow().replace("\"", "\"\"");
                writeRows(view, "SELECT * FROM \"" + name + "\" NOT INDEXED", data);
            }
            data.flush();
        });
    }

    private static void writeRows(SQLiteConnection view, String query, DataOutputStream out)
            throws SQLException, IOException {
        view.setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, Integer.MAX_VALUE);
        try (var prepared = view.prepareStatement(query);
                ResultSet found = prepared.executeQuery()) {
            while (found.next()) {
                for (int column = 1; column <= found.getMetaData().getColumnCount(); column++) {
                    byte[] value = found.getBytes(column);
                    out.writeInt(value == null ? -1 : value.length);
                    out.write(value == null ? new byte[0] : value);
                }
            }
        }
        out.writeInt(-2);
    }

    private PinnedState pin(ViewWriter content) {
        SQLiteConnection view = begin(null);
        return new PinnedState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                try {
                    content.write(view, out);
                } catch (SQLException e) {
                    throw new IOException(e);
                }
            }

            @Override
            public void close() {
                try {
                    view.close();
                } catch (SQLException e) {
                    throw new IllegalStateException(e);
                }
            }
        };
    }

    private SQLiteConnection connect() throws SQLException {
        SQLiteConfig config = new SQLiteConfig();
        config.setReadOnly(true);
        return (SQLiteConnection) config.createConnection("jdbc:sqlite:" + file);
    }

    private SQLiteConnection begin(@Nullable SQLiteConnection reused) {
        try {
            SQLiteConnection view = reused == null ? connect() : reused;
            try (var statement = view.createStatement()) {
                view.setAutoCommit(false);
                statement.execute("PRAGMA schema_version"); // A transaction's first read fixes its view.
                return view;
            } catch (SQLException e) {
                view.close();
                throw e;
            }
        } catch (SQLException e) {
            throw new IllegalStateException("SQLite cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    /** Ends the running queries, and closes their connections. */
    void close() throws SQLException {
        closed = true;
        truncation.join();
        permits.acquireUninterruptibly(MAX_QUERIES);
        permits.release(MAX_QUERIES);
        threads.shutdown();
        truncator.shutdown();
        for (SQLiteConnection view = idle.poll(); view != null; view = idle.poll()) {
            view.close();
        }
    }
}
