package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testkit.internal.nemesis.CheckpointFaults;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Like {@link SimulationTest}, but with more seeds. {@code coracle simulate} runs any other seed. */
@Tag("long")
class SimulationLongTest {
    private static final int SEEDS = 2_000;

    /** After this time no further seed is started, which limits the test on a slow machine. */
    private static final Duration FIXED = Duration.ofSeconds(Integer.getInteger("coracle.fixed.seconds", 90));

    @Test
    void clustersSurviveManySeeds() {
        run(false, FIXED.multipliedBy(2).dividedBy(3));
    }

    @Test
    void clustersOnDiskSurviveManySeeds() {
        assertThat(run(true, FIXED.dividedBy(3)).faults().keySet()).containsAll(CheckpointFaults.ALL);
    }

    private static SeedRange.Sum run(boolean onDisk, Duration time) {
        long begin = System.nanoTime();
        AtomicLong next = new AtomicLong(1);
        SeedRange.Sum sum = SeedRange.run(onDisk, () -> {
            long seed = next.getAndIncrement();
            return seed <= SEEDS && System.nanoTime() - begin < time.toNanos() ? seed : -1;
        });
        long nanos = System.nanoTime() - begin;
        System.out.printf(
                "SimulationLongTest: %d seeds in %d s, %d events a second%n",
                sum.seeds(), nanos / 1_000_000_000, (long) (sum.events() / (nanos / 1e9)));
        assertThat(sum.failures()).isEmpty();
        return sum;
    }
}
