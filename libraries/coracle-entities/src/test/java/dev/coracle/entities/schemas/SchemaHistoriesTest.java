package dev.coracle.entities.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testkit.internal.base.LogOutputSuppressor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the {@link HistoryRun}s that {@code coracle.seed} (the first seed) and {@code coracle.seeds} (their number)
 * select.
 *
 * <p>Each run deploys a history of two to six releases on one in-process shard, with rollbacks, reused names, and
 * declarations that are forgotten or deleted too early. It compares states, rows, commands, results, timers, tasks,
 * events, backups and imports with {@code HistoryModel}, which converts each value in each release. A third of the
 * histories always use revisions, a third adopt them, and a third never do.
 */
@Tag("slow")
class SchemaHistoriesTest {
    @Test
    void aValueIsReadAsIfEachReleaseHadRewrittenIt(@TempDir Path folder) {
        long first = Long.getLong("coracle.seed", 0);
        long end = first + Long.getLong("coracle.seeds", 200);
        System.out.println("SchemaHistoriesTest: seeds " + first + " to " + (end - 1));
        List<Long> failed = LongStream.range(first, end)
                .parallel()
                .filter(seed -> LogOutputSuppressor.during(() -> fails(seed, folder)))
                .boxed()
                .toList();
        assertThat(failed).as("the failed seeds").isEmpty();
    }

    /** These rare histories have functions without revisions, whose inputs have equal signatures. */
    @Test
    void similarFunctionsAreNotConfused(@TempDir Path folder) {
        assertThat(List.of(887, 1891, 4735, 5002, 6818, 6989, 7916, 8021))
                .noneMatch(seed -> LogOutputSuppressor.during(() -> fails(seed, folder)));
    }

    @Test
    void aCycleThatACopyCannotShowIsRefused(@TempDir Path folder) {
        assertThat(List.of(3818, 5735)).noneMatch(seed -> LogOutputSuppressor.during(() -> fails(seed, folder)));
    }

    private static boolean fails(long seed, Path folder) {
        try {
            new HistoryRun(seed, folder.resolve(seed + ".schema")).run();
            return false;
        } catch (AssertionError | IOException | RuntimeException failure) {
            System.out.println("Seed " + seed + " has failed:");
            failure.printStackTrace(System.out);
            return true;
        }
    }
}
