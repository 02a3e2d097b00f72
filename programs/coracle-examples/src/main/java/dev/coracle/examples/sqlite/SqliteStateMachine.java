package dev.coracle.examples.sqlite;

import dev.coracle.EntryInfo;
import dev.coracle.InPlaceStateMachine;
import dev.coracle.QueryableStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Replicates an SQLite database. The member must use {@link Sql#checkCommand} as its command check. */
@SuppressWarnings("NullAway.Init") // The member calls open first.
public final class SqliteStateMachine
        implements InPlaceStateMachine<Sql.Request, Sql.Result>, QueryableStateMachine<Sql.Request, Sql.Result> {
    private static final String FILE_NAME = "database.sqlite";

    /** The directories of all open databases in this process. */
    private static final List<Path> DIRECTORIES = new ArrayList<>();

    private Path directory;
    private Path file;
    private SqliteWriter writer;
    private SqliteReaders readers;

    @Override
    public void open(Path directory) throws SQLException {
        this.directory = directory;
        file = directory.resolve(FILE_NAME);
        writer = new SqliteWriter(file);
        readers = new SqliteReaders(file, writer);
        offerForTemporaryFiles(directory, true);
    }

    @Override
    public void copyForImport(Path source, Path directory) throws IOException, SQLException {
        SqliteImport.copyAndCheck(source, directory.resolve(FILE_NAME));
    }

    /**
     * Keeps SQLite's temporary files on the data volume. The setting is shared by the whole process, and a host deletes
     * the directories of its former replicas, so it always names the directory of an open database.
     */
    private static synchronized void offerForTemporaryFiles(Path directory, boolean isOpen) throws SQLException {
        DIRECTORIES.remove(directory);
        if (isOpen) {
            DIRECTORIES.add(0, directory);
        }
        Path path = DIRECTORIES.stream().filter(Files::isWritable).findFirst().orElse(Path.of(""));
        try (var connection = DriverManager.getConnection("jdbc:sqlite::memory:");
                var statement = connection.createStatement()) {
            statement.execute(
                    "PRAGMA temp_store_directory = '" + path.toString().replace("'", "''") + "'");
        }
    }

    @Override
    public Sql.Result apply(Sql.Request command) {
        return apply(command, EntryInfo.of(0, null));
    }

    @Override
    public Sql.Result apply(Sql.Request command, EntryInfo entry) {
        try {
            long changed = writer.apply(command, entry);
            readers.limitLog();
            return new Sql.Result(changed, List.of(), Set.of());
        } catch (SQLException e) {
            throw new StorageFailedException("SQLite cannot use " + file + ": " + e.getMessage(), new IOException(e));
        }
    }

    @Override
    public CompletionStage<Sql.Result> queryAsync(Sql.Request query, Duration timeLeft) {
        return readers.select(SqlRules.checkQuery(query), timeLeft);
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
            open(directory);
        } catch (SQLException e) {
            throw new IOException(e);
        }
    }

    @Override
    public void close() throws SQLException {
        readers.close();
        writer.close();
        offerForTemporaryFiles(directory, false);
    }
}
