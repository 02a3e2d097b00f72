package dev.coracle.rocksdb;

import dev.coracle.node.StorageException;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Objects;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/** Loads RocksDB's native library, which must be unpacked from its jar before the first use. */
final class RocksDbLibraryLoader {
    private static final String DIRECTORY = "ROCKSDB_SHAREDLIB_DIR";

    /** The version that Coracle's POM declares. */
    private static final String RECOMMENDED = "11.8.1";

    /** The oldest tested version. Much older ones lack options that Coracle sets. */
    private static final int[] OLDEST = {9, 7, 3};

    private static boolean loaded;

    private RocksDbLibraryLoader() {}

    /**
     * Loads the library unless it is loaded already.
     *
     * @throws StorageException if the library cannot be loaded or is too old, with a {@link LinkageError} as its cause
     */
    static synchronized void load() throws StorageException {
        if (!loaded) {
            loadNative();
            loaded = true;
        }
        requireSupported(RocksDB.rocksdbVersion());
    }

    static void requireSupported(RocksDB.Version version) throws StorageException {
        if (Arrays.compare(new int[] {version.getMajor(), version.getMinor(), version.getPatch()}, OLDEST) < 0) {
            throw new StorageException(
                    "the class path has RocksDB %s, but Coracle needs %s.%s.%s or later. The data is intact. Another"
                                    .formatted(version, OLDEST[0], OLDEST[1], OLDEST[2])
                            + " library, such as Kafka Streams, may have selected that version: add a dependency on"
                            + " org.rocksdb:rocksdbjni:" + RECOMMENDED + " to the application",
                    new LinkageError("RocksDB is too old"));
        }
    }

    private static void loadNative() throws StorageException {
        try {
            // Load the native library before calling RocksDB.loadLibrary(). If the loading failed inside that method,
            // every later call to it would block for ten seconds.
            String directory = System.getenv(DIRECTORY);
            if (directory == null) {
                loadAndDelete();
            } else {
                NativeLibraryLoader.getInstance().loadLibrary(directory);
            }
            RocksDB.loadLibrary();
        } catch (IOException | LinkageError | RuntimeException e) {
            throw new StorageException(
                    "the native library of RocksDB cannot be loaded: " + e
                            + ". The data is intact. The library is unpacked"
                            + " into java.io.tmpdir, or into " + DIRECTORY
                            + " if that environment variable is set. That"
                            + " directory must exist, be writable, and not be mounted with noexec. The system also needs"
                            + " libstdc++ (on Alpine: `apk add libstdc++`)",
                    new LinkageError("RocksDB is not available", e));
        }
    }

    /**
     * Unpacks and loads the library, and then deletes the file. RocksDB would delete it only at an orderly exit, so
     * each killed process would leave a copy behind.
     */
    private static void loadAndDelete() throws IOException {
        File directory = Files.createTempDirectory("coracle-rocksdb-").toFile();
        try {
            NativeLibraryLoader.getInstance().loadLibrary(directory.getPath());
        } finally {
            // Ignore failures: Windows refuses to delete a loaded library.
            for (File file : Objects.requireNonNullElse(directory.listFiles(), new File[0])) {
                file.delete();
            }
            directory.delete();
        }
    }
}
