package dev.coracle.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Table files have a format that RocksDB 9.7.3, the oldest supported version, can read. */
class TableFormatTest {
    @TempDir
    private Path root;

    /** Reads the version from a table's footer, where it precedes the magic number. */
    private static void assertFormat6(Path directory) throws IOException {
        List<Path> tables;
        try (Stream<Path> files = Files.list(directory)) {
            tables = files.filter(file -> file.toString().endsWith(".sst")).toList();
        }
        assertThat(tables).isNotEmpty().allSatisfy(table -> {
            ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(table)).order(ByteOrder.LITTLE_ENDIAN);
            assertThat(bytes.getInt(bytes.limit() - Long.BYTES - Integer.BYTES)).isEqualTo(6);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void ofACheckpoint(boolean replacesConfiguration) throws Exception {
        Table table = new Table(options -> {
            if (replacesConfiguration) {
                options.setTableFormatConfig(new BlockBasedTableConfig());
            }
        });
        table.open(Files.createDirectory(root.resolve("state")));
        try {
            table.put("key", "value");
            table.checkpoint(root.resolve("checkpoint"));
        } finally {
            table.close();
        }
        assertFormat6(root.resolve("checkpoint"));
    }

    @Test
    void ofALog() throws Exception {
        // The second opening flushes what the first has written.
        for (int run = 0; run < 2; run++) {
            RaftLogDatabase.open(root.resolve("log"), RocksDbOptions.DEFAULTS).close();
        }
        assertFormat6(root.resolve("log"));
    }

    @Test
    void aNewerFormatIsToldFromDamage() {
        Status status = new Status(Status.Code.Corruption, Status.SubCode.None, "");
        assertThat(RocksDbErrorClassifier.isNewerFormat(
                        new RocksDBException("Corrupt or unsupported format_version: 7 in 000008.sst", status)))
                .isTrue();
        assertThat(RocksDbErrorClassifier.isNewerFormat(new RocksDBException("block checksum mismatch", status)))
                .isFalse();
    }
}
