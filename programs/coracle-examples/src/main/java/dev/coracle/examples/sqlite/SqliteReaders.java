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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteLimits;

/**
 * Reads an SQLite database while commands change it. Each read begins a transaction on the calling thread, between two
 * commands, and sees that state on whichever thread it continues.
 */
public final class SqliteReaders {
    private interface ViewWriter {
        void write(SQLiteConnection view, OutputStream out) throws SQLException, IOException;
    }

    private static final int THREADS = 4;
    private static final int MAX_QUERIES = 256;
    private static final int MAX_RESULT_SIZE = 4 << 20;

    /** The errors that no query is to blame for: IOERR and CORRUPT. */
    private static final Set<Integer> DISK_ERRORS = Set.of(10, 11);

    private final Path file;
    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    private final Semaphore permits = new Semaphore(MAX_QUERIES);
    private volatile boolean closed;

    /** Creates the readers of a database that is in WAL mode. */
    public SqliteReaders(Path file) {
        this.file = file;
    }

    /** Starts a query, which ends at the latest when its time is up or {@link #close} is called. */
    public CompletionStage<Sql.Result> select(Sql.Statement query, Duration timeLeft) {
        if (permits.availablePermits() == 0) {
            throw new CommandRefusedException("too many queries are running");
        }
        long startNanos = System.nanoTime();
        SQLiteConnection view = begin();
        permits.acquireUninterruptibly();
        return CompletableFuture.supplyAsync(
                () -> {
                    try (view) {
                        ProgressHandler.setHandler(view, 10_000, new ProgressHandler() {
                            @Override
                            protected int progress() {
                                Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
                                return closed || elapsed.compareTo(timeLeft) > 0 ? 1 : 0;
                            }
                        });
                        return rows(view, query);
                    } catch (SQLException e) {
                        throw DISK_ERRORS.contains(e.getErrorCode())
                                ? new StorageFailedException("SQLite cannot read " + file, new IOException(e))
                                : new CommandRefusedException(e.getMessage());
                    } finally {
                        permits.release();
                    }
                },
                threads);
    }

    private static Sql.Result rows(SQLiteConnection view, Sql.Statement query) throws SQLException {
        view.setLimit(SQLiteLimits.SQLITE_LIMIT_LENGTH, MAX_RESULT_SIZE);
        List<List<Optional<String>>> rows = new ArrayList<>();
        long size = 0;
        try (var prepared = query.prepare(view);
                ResultSet found = prepared.executeQuery()) {
            while (found.next()) {
                List<Optional<String>> row = new ArrayList<>();
                for (int column = 1; column <= found.getMetaData().getColumnCount(); column++) {
                    Optional<String> value = Optional.ofNullable(found.getString(column));
                    size += 16 + value.orElse("").length();
                    if (size > MAX_RESULT_SIZE) {
                        throw new SQLException("the result is too large: add a LIMIT");
                    }
                    row.add(value);
                }
                rows.add(row);
            }
        }
        return new Sql.Result(0, rows);
    }

    /** Captures the database file. SQLite can copy it only to another file, which is deleted afterward. */
    public PinnedState pinCopy() {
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
    public PinnedState pinRows() {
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

    private PinnedState pin(ViewWriter writer) {
        SQLiteConnection view = begin();
        return new PinnedState() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
                try {
                    writer.write(view, out);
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

    private SQLiteConnection begin() {
        SQLiteConfig config = new SQLiteConfig();
        config.setReadOnly(true);
        try {
            SQLiteConnection view = (SQLiteConnection) config.createConnection("jdbc:sqlite:" + file);
            try (var statement = view.createStatement()) {
                view.setAutoCommit(false);
                statement.execute("PRAGMA schema_version"); // A transaction's first read fixes its view.
                return view;
            } catch (SQLException e) {
                view.close();
                throw e;
            }
        } catch (SQLException e) {
            throw new IllegalStateException("SQLite cannot read " + file, e);
        }
    }

    /** Ends the running queries, and waits until they have closed their connections. */
    public void close() {
        closed = true;
        threads.shutdown();
        permits.acquireUninterruptibly(MAX_QUERIES);
        permits.release(MAX_QUERIES);
    }
}
