package dev.coracle.entities.internal.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.entities.internal.format.Batch;
import dev.coracle.entities.internal.rows.InMemoryRowStore;
import dev.coracle.entities.internal.rows.RowStore;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;

/** Counts the comparisons of keys in the scans that serve tables, lists, timers and messages. */
@Tag("slow")
class DeletedRowsTest {
    /** Without range deletions, a scan compares at least one key for each deleted row. */
    private static final long FEW_COMPARISONS = 5_000;

    @TempDir
    Path directory;

    private final RocksDbShard shard = BareShards.onDisk();
    private final RowStore rows = (RowStore) ShardAccess.rowsOf(shard);

    /** Gives access to this thread's counters, which all databases share. */
    private RocksDB counting;

    @BeforeEach
    void open(@TempDir Path other) throws Exception {
        shard.open(directory);
        counting = RocksDB.open(other.toString());
        counting.setPerfLevel(PerfLevel.ENABLE_COUNT);
    }

    @AfterEach
    void close() {
        shard.close();
        counting.close();
    }

    private static byte[] key(long number) {
        return ByteBuffer.allocate(9)
                .put((byte) 'r')
                .putLong(number ^ Long.MIN_VALUE)
                .array();
    }

    private static List<Batch.Write> writes(LongStream numbers, boolean put) {
        return numbers.mapToObj(number -> new Batch.Write(key(number), put ? new byte[8] : null))
                .toList();
    }

    private static List<Long> read(RowStore store, long from, long end, boolean descending, int limit) {
        List<Long> found = new ArrayList<>();
        store.scan(
                key(from),
                key(end),
                descending,
                (key, value) -> found.add(ByteBuffer.wrap(key).getLong(1) ^ Long.MIN_VALUE) && found.size() < limit);
        return found;
    }

    /** Reads until the cost has settled. Each checkpoint waits for running flushes, which would postpone the next flush. */
    private long settledCost(boolean descending, List<Long> expected, Path checkpoints) throws Exception {
        long cost = Long.MAX_VALUE;
        for (int i = 0; i < 200 && cost > FEW_COMPARISONS; i++) {
            if (i % 25 == 24) {
                shard.checkpoint(checkpoints.resolve("c" + System.nanoTime()));
            }
            try (PerfContext counters = counting.getPerfContext()) {
                counters.reset();
                assertThat(read(rows, Long.MIN_VALUE, Long.MAX_VALUE, descending, expected.size()))
                        .isEqualTo(expected);
                cost = counters.getUserKeyComparisonCount();
            }
        }
        return cost;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theSecondReadAfterABulkDeletionIsFast(boolean descending) {
        rows.write(writes(LongStream.rangeClosed(-20_000, 20_000), true));
        rows.write(writes(LongStream.rangeClosed(-20_000, 20_000).filter(number -> number != 0), false));

        try (PerfContext counters = counting.getPerfContext()) {
            for (boolean first : List.of(true, false)) {
                counters.reset();
                assertThat(read(rows, Long.MIN_VALUE, Long.MAX_VALUE, descending, 2))
                        .containsExactly(0L);
                assertThat(counters.getUserKeyComparisonCount())
                        .isBetween(first ? 40_000L : 1L, first ? Long.MAX_VALUE : FEW_COMPARISONS);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -1})
    void aQueueIsFastAfterAMillionRemovals(int direction, @TempDir Path checkpoints) throws Exception {
        for (long head = 0; head < 1_000_000; head += 100_000) {
            rows.write(writes(LongStream.rangeClosed(head, head + 100_000).map(n -> n * direction), true));
            rows.write(writes(LongStream.range(head, head + 100_000).map(n -> n * direction), false));

            assertThat(settledCost(direction < 0, List.of((head + 100_000) * direction), checkpoints))
                    .isLessThan(FEW_COMPARISONS);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -1})
    void readingTheHeadOfAQueueWritesNoFiles(int direction) throws Exception {
        for (long head = 0; head < 5_000; head++) {
            rows.write(writes(LongStream.of(head * direction), true));
            assertThat(read(rows, Long.MIN_VALUE, Long.MAX_VALUE, direction < 0, 1))
                    .containsExactly(head * direction);
            rows.write(writes(LongStream.of(head * direction), false));
            assertThat(read(rows, Long.MIN_VALUE, Long.MAX_VALUE, direction < 0, 1))
                    .isEmpty();
        }
        try (var files = Files.list(directory)) {
            assertThat(files).noneMatch(file -> file.toString().endsWith(".sst"));
        }
    }

    @Test
    void aListIsFastWhenDeletedRowsLieBetweenItsRows(@TempDir Path checkpoints) throws Exception {
        rows.write(writes(LongStream.range(0, 6_000), true));
        rows.write(writes(LongStream.range(0, 6_000).filter(number -> number % 300 != 0), false));

        assertThat(settledCost(
                        false, LongStream.range(0, 20).map(n -> 300 * n).boxed().toList(), checkpoints))
                .isLessThan(FEW_COMPARISONS);
    }

    @Test
    void scansNeverChangeARow(@TempDir Path checkpoints) throws Exception {
        long seed = Long.getLong("coracle.seed", System.nanoTime());
        System.out.println("seed " + seed);
        SplittableRandom random = new SplittableRandom(seed);
        InMemoryRowStore model = new InMemoryRowStore();
        for (int round = 0; round < 300; round++) {
            long start = random.nextInt(5_000);
            boolean put = random.nextInt(3) == 0;
            var writes = writes(LongStream.range(start, start + random.nextInt(1, put ? 50 : 2_000)), put);
            rows.write(writes);
            model.write(writes);
            long from = random.nextInt(3_000);
            long end = from + random.nextInt(1, 4_000);
            boolean descending = random.nextBoolean();
            int limit = random.nextInt(1, 200);
            assertThat(read(rows, from, end, descending, limit)).isEqualTo(read(model, from, end, descending, limit));
        }
        shard.checkpoint(checkpoints);
        shard.close();
        shard.open(checkpoints);

        assertThat(read(rows, 0, 9_000, false, 9_000)).isEqualTo(read(model, 0, 9_000, false, 9_000));
    }
}
