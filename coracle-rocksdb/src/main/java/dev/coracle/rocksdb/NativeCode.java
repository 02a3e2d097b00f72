package dev.coracle.rocksdb;

import dev.coracle.node.StorageException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Objects;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/** RocksDB's native library, which has to be unpacked from its jar before the first use. */
final class NativeCode {
    private static final String DIRECTORY = "ROCKSDB_SHAREDLIB_DIR";

    private static boolean loaded;

    private NativeCode() {}

    static synchronized void load() throws StorageException {
        try {
            if (!loaded && System.getenv(DIRECTORY) == null) {
                loadAndDelete();
            }
            RocksDB.loadLibrary();
            loaded = true;
        } catch (IOException | UnsatisfiedLinkError | RuntimeException e) {
            throw new StorageException(
                    "the native code of RocksDB cannot be loaded: " + e
                            + ". It is copied to java.io.tmpdir, or to where"
                            + " the environment variable " + DIRECTORY + " says; that must be writable, and nothing"
                            + " there forbidden to be executed",
                    e);
        }
    }

    /** RocksDB deletes its copy only at an orderly exit, so each killed process would leave one behind. */
    private static void loadAndDelete() throws IOException {
        File directory = Files.createTempDirectory("coracle-rocksdb-").toFile();
        try {
            NativeLibraryLoader.getInstance().loadLibrary(directory.getPath());
        } finally {
            // Windows refuses to delete a loaded library.
            for (File file : Objects.requireNonNullElse(directory.listFiles(), new File[0])) {
                file.delete();
            }
            directory.delete();
        }
    }
}
