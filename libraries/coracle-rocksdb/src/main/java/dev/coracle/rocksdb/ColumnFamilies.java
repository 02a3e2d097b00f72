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
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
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
    RocksDB openDatabase() throws IOException, RocksDBException {
        List<String> names = storedNames();
        requireAmong(declared, names, "Declare them in columnFamilies(), or run the version that wrote them");
        if (names.size() <= 1) {
            RocksDB db = RocksDB.open(options, directory.toString());
            handles.put(DEFAULT, db.getDefaultColumnFamily());
            return db;
        }
        try (DBOptions database = new DBOptions(options);
                ColumnFamilyOptions family = new ColumnFamilyOptions(options)) {
            List<ColumnFamilyDescriptor> descriptors = names.stream()
                    .map(name -> new ColumnFamilyDescriptor(name.getBytes(UTF_8), family))
                    .toList();
            List<ColumnFamilyHandle> opened = new ArrayList<>();
            RocksDB db = RocksDB.open(database, directory.toString(), descriptors, opened);
            for (int i = 0; i < names.size(); i++) {
                handles.put(names.get(i), opened.get(i));
            }
            return db;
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
