package dev.coracle.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionStyle;
import org.rocksdb.DBOptions;
import org.rocksdb.DbPath;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * The column families of a state machine's database, which all have the same options. Thread-safe.
 *
 * <p>A declared family is created only at its first write. Until then, an application version that does not declare it
 * can open the checkpoints.
 */
final class ColumnFamilies {
    static final String DEFAULT = "default";

    /** The free disk space that creating a family requires, for RocksDB's manifest and options file. */
    private static final long MIN_FREE_BYTES = 4 << 20;

    /** The families that exist, by name. The database closes the handles. */
    final SortedMap<String, ColumnFamilyHandle> handles = new ConcurrentSkipListMap<>();

    private final Path directory;
    private final Options options;
    private final Set<String> declared;

    ColumnFamilies(Path directory, Options options, Collection<String> names) {
        this.directory = directory;
        this.options = options;
        declared = new TreeSet<>(names);
        declared.add(DEFAULT);
    }

    /** Opens the database with all its families, which must be declared. */
    RocksDB openDatabase(boolean imported) throws IOException, RocksDBException {
        List<String> names = storedNames();
        requireAmong(declared, names, "Declare them in columnFamilies(), or run the version that wrote them");
        if (imported && !names.isEmpty()) {
            requireOneTableDirectory(names);
        }
        if (names.size() <= 1) {
            RocksDB db = RocksDB.open(options, directory.toString());
            handles.put(DEFAULT, db.getDefaultColumnFamily());
            return db;
        }
        try (DBOptions database = new DBOptions(options);
                ColumnFamilyOptions family = new ColumnFamilyOptions(options)) {
            List<ColumnFamilyHandle> opened = new ArrayList<>();
            RocksDB db = RocksDB.open(database, directory.toString(), descriptors(names, family), opened);
            for (int i = 0; i < names.size(); i++) {
                handles.put(names.get(i), opened.get(i));
            }
            return db;
        }
    }

    private static List<ColumnFamilyDescriptor> descriptors(List<String> names, ColumnFamilyOptions options) {
        return names.stream()
                .map(name -> new ColumnFamilyDescriptor(name.getBytes(UTF_8), options))
                .toList();
    }

    /**
     * Refuses a database whose tables were moved together from several {@code db_paths} or {@code cf_paths}. Its manifest
     * keeps the number of each table's path, and RocksDB crashes the process if no such path is configured. This method
     * therefore opens it with the maximum of four paths, which are different names of the same directory.
     */
    private void requireOneTableDirectory(List<String> names) throws IOException, RocksDBException {
        List<DbPath> paths = Stream.iterate(directory, path -> path.resolve("."))
                .limit(4)
                .map(path -> new DbPath(path, Long.MAX_VALUE))
                .toList();
        try (DBOptions database = new DBOptions(options);
                ColumnFamilyOptions family = new ColumnFamilyOptions(options)) {
            database.setDbPaths(paths);
            // FIFO compaction does not allow several paths.
            family.setCompactionStyle(CompactionStyle.LEVEL).setDisableAutoCompactions(true);
            // Opening it read-only would crash if the manifest tracks the write-ahead logs.
            try (RocksDB db =
                    RocksDB.open(database, directory.toString(), descriptors(names, family), new ArrayList<>())) {
                if (db.getLiveFilesMetaData().stream()
                        .anyMatch(table -> table.path().endsWith("."))) {
                    throw new IOException("it was written with several db_paths or cf_paths, but a state machine has"
                            + " only one directory. Copy its rows into an ordinary database, and import that");
                }
            }
        }
    }

    /** Returns a family's handle, or null if the family has never been written. */
    @Nullable
    ColumnFamilyHandle find(String name) {
        ColumnFamilyHandle handle = handles.get(name);
        if (handle == null) {
            requireDeclared(name);
        }
        return handle;
    }

    void requireDeclared(String name) {
        if (!declared.contains(name)) {
            throw new IllegalArgumentException(
                    "the column family " + name + " is not among " + declared + "; declare it in columnFamilies()");
        }
    }

    /** Returns a family's handle, and creates the family if necessary. After a full disk, the caller may retry. */
    ColumnFamilyHandle findOrCreate(RocksDB db, String name) throws RocksDBException {
        ColumnFamilyHandle handle = find(name);
        return handle == null ? create(db, name) : handle;
    }

    private synchronized ColumnFamilyHandle create(RocksDB db, String name) throws RocksDBException {
        String failure = "cannot create the column family " + name;
        if (directory.toFile().getUsableSpace() < MIN_FREE_BYTES) {
            throw new RocksDBException(failure, new Status(Status.Code.IOError, Status.SubCode.NoSpace, null));
        }
        try (ColumnFamilyOptions family = new ColumnFamilyOptions(options)) {
            ColumnFamilyHandle handle = db.createColumnFamily(new ColumnFamilyDescriptor(name.getBytes(UTF_8), family));
            handles.put(name, handle);
            return handle;
        } catch (RocksDBException e) {
            // Drop the status, so that the member stops. The family may exist now, in which case a retry would fail
            // like an invalid command, on this member alone.
            throw new RocksDBException(failure + ": " + e.getMessage());
        }
    }

    /** Fails if the application has created a family itself, whose rows a checkpoint or a digest would omit. */
    synchronized void requireAllKnown() throws IOException, RocksDBException {
        requireAmong(handles.keySet(), storedNames(), "Declare them in columnFamilies() instead of using db()");
    }

    private void requireAmong(Set<String> known, List<String> names, String advice) throws IOException {
        List<String> unknown =
                names.stream().filter(name -> !known.contains(name)).toList();
        if (!unknown.isEmpty()) {
            throw new IOException(
                    "the database in " + directory + " has the undeclared column families " + unknown + ". " + advice);
        }
    }

    /** Returns the families in the manifest. There are none if the database does not exist yet. */
    private List<String> storedNames() throws RocksDBException {
        return RocksDB.listColumnFamilies(options, directory.toString()).stream()
                .map(name -> new String(name, UTF_8))
                .toList();
    }
}
