package dev.coracle.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.coracle.node.StorageException;
import java.io.BufferedReader;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

class RocksDbLibraryLoaderTest {
    /** Tries to load the library as often as a host with many shards does, and prints each failure. */
    public static void main(String[] arguments) {
        for (int shard = 0; shard < 64; shard++) {
            try {
                RocksDbLibraryLoader.load();
            } catch (StorageException e) {
                System.out.println(e.getMessage());
            }
        }
    }

    @Test
    void anOldVersionIsRefusedWithTheDependencyToAdd() throws StorageException {
        RocksDbLibraryLoader.load();
        RocksDbLibraryLoader.requireSupported(new RocksDB.Version((byte) 9, (byte) 7, (byte) 3));
        RocksDbLibraryLoader.requireSupported(new RocksDB.Version((byte) 10, (byte) 1, (byte) 0));
        assertThatThrownBy(
                        () -> RocksDbLibraryLoader.requireSupported(new RocksDB.Version((byte) 7, (byte) 9, (byte) 2)))
                .hasMessageContainingAll("RocksDB 7.9.2", "9.7.3", "org.rocksdb:rocksdbjni:" + RocksDB.rocksdbVersion())
                // A host recommends no repair for this cause.
                .hasCauseInstanceOf(LinkageError.class);
    }

    /** RocksDB's own loader would wait for ten seconds in each attempt after the first. */
    @Test
    @Tag("slow")
    @Timeout(120)
    void eachAttemptWithAWrongDirectoryFailsWithAdvice(@TempDir Path folder) throws Exception {
        ProcessBuilder command = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xlog:disable",
                "-cp",
                System.getProperty("java.class.path"),
                RocksDbLibraryLoaderTest.class.getName());
        command.environment()
                .put("ROCKSDB_SHAREDLIB_DIR", folder.resolve("missing").toString());
        try (BufferedReader output = command.start().inputReader()) {
            assertThat(output.lines())
                    .hasSize(64)
                    .allSatisfy(line -> assertThat(line).contains("missing", "noexec", "libstdc++"));
        }
    }
}
