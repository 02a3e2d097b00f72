package dev.coracle.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testkit.internal.nemesis.CheckpointFaults;
import java.time.Duration;
import java.util.EnumSet;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Like {@link SimulationTest}, but with more seeds. {@code coracle simulate} runs any other seed. */
@Tag("long")
class SimulationLongTest {
    private static final int SEEDS = 2_000;

    /** Enough for every fault to occur. These run however long they take. */
    private static final int LEAST_SEEDS = 25;

    /** After this time no further seed is started, which limits the test on a slow machine. */
    private static final Duration FIXED = Duration.ofSeconds(Integer.getInteger("coracle.fixed.seconds", 60));

    @Test
    void clustersSurviveManySeeds() {
        assertThat(run(false, FIXED.multipliedBy(2).dividedBy(3)).faults().keySet())
                .as("all faults happen")
                .isEqualTo(EnumSet.complementOf(EnumSet.range(Fault.FAILED_CHECKPOINT, Fault.NEW_GROUPS)));
    }

    @Test
    void clustersOnDiskSurviveManySeeds() {
        assertThat(run(true, FIXED.dividedBy(3)).faults().keySet()).containsAll(CheckpointFaults.ALL);
    }

    /** The workload's state machine leaves its count out of snapshots, so some seeds fail. */
    @Test
    void aFailingSeedIsShrunk() {
        Simulation<?, ?, ?> forgetful = Simulation.of(ForgetfulWorkload::new);
        Shrunk shrunk = forgetful.shrink(firstFailure(forgetful), 60);
        System.out.println("SimulationLongTest: " + shrunk);
        assertThat(shrunk.violation().invariant()).isEqualTo(Invariant.STATE_MACHINE_SAFETY);
        assertThat(shrunk.faultCount()).isLessThanOrEqualTo(10);
        assertThat(shrunk.operationCount()).isLessThanOrEqualTo(300);
    }

    private static long firstFailure(Simulation<?, ?, ?> simulation) {
        for (long seed = 1; seed <= 50; seed++) {
            try {
                simulation.run(seed);
            } catch (Violation found) {
                return seed;
            }
        }
        throw new AssertionError("no seed fails");
    }

    private static SeedRange.Sum run(boolean onDisk, Duration time) {
        long begin = System.nanoTime();
        AtomicLong next = new AtomicLong(1);
        SeedRange.Sum sum = SeedRange.run(onDisk, () -> {
            long seed = next.getAndIncrement();
            boolean inTime = System.nanoTime() - begin < time.toNanos();
            return seed <= (inTime ? SEEDS : LEAST_SEEDS) ? seed : -1;
        });
        long nanos = System.nanoTime() - begin;
        System.out.printf(
                "SimulationLongTest: %d seeds in %d s, %d events a second%n",
                sum.seeds(), nanos / 1_000_000_000, (long) (sum.events() / (nanos / 1e9)));
        assertThat(sum.failures()).isEmpty();
        return sum;
    }
}
