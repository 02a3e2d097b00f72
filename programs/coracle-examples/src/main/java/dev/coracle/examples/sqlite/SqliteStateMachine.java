package dev.coracle.examples.sqlite;

import dev.coracle.CommandRefusedException;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.QueryableStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Replicates an SQLite database. The member must use {@link Sql#checkCommand} as its command check. */
@SuppressWarnings("NullAway.Init") // The member calls open first.
public final class SqliteStateMachine
        implements InPlaceStateMachine<Sql.Request, Sql.Result>, QueryableStateMachine<Sql.Request, Sql.Result> {
    /** The errors that a statement causes on every member: ERROR, TOOBIG, CONSTRAINT and MISMATCH. */
    private static final Set<Integer> STATEMENT_ERRORS = Set.of(1, 18, 19, 20);

    private Path file;
    private Connection writer;
    private SqliteReaders readers;

    @Override
    public void open(Path directory) throws SQLException {
        file = directory.resolve("database.sqlite");
        Properties settings = new Properties();
        settings.setProperty("journal_mode", "WAL"); // Readers do not block the writer.
        settings.setProperty("synchronous", "OFF"); // The Raft log is durable.
        settings.setProperty("foreign_keys", "true");
        writer = DriverManager.getConnection("jdbc:sqlite:" + file, settings);
        writer.setAutoCommit(false);
        readers = new SqliteReaders(file);
    }

    @Override
    public Sql.Result apply(Sql.Request command) {
        try {
            try {
                long changed = ((Sql.Transaction) command).execute(writer);
                writer.commit();
                return new Sql.Result(changed, List.of());
            } catch (SQLException e) {
                if (!STATEMENT_ERRORS.contains(e.getErrorCode())) {
                    throw e;
                }
                writer.rollback();
                throw new CommandRefusedException(e.getMessage());
            }
        } catch (SQLException e) {
            throw new StorageFailedException("SQLite cannot use " + file, new IOException(e));
        }
    }

    @Override
    public CompletionStage<Sql.Result> queryAsync(Sql.Request query, Duration timeLeft) {
        return readers.select(Sql.checkQuery(query), timeLeft);
    }

    @Override
    public Sql.Result query(Sql.Request query) {
        throw new UnsupportedOperationException("use queryAsync");
    }

    @Override
    public PinnedState snapshot() {
        return readers.pinCopy();
    }

    @Override
    public Optional<PinnedState> digest() {
        return Optional.of(readers.pinRows());
    }

    @Override
    public void restore(InputStream in) throws IOException {
        try {
            close();
            Files.delete(file);
            Files.copy(in, file);
            open(file.resolveSibling(""));
        } catch (SQLException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() throws SQLException {
        readers.close();
        writer.close();
    }
}
