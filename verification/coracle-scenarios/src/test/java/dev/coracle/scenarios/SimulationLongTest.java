package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testkit.Fault;
import dev.coracle.testkit.Invariant;
import dev.coracle.testkit.Shrunk;
import dev.coracle.testkit.Simulation;
import dev.coracle.testkit.Violation;
import dev.coracle.testkit.internal.nemesis.CheckpointFaults;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Like {@link SimulationTest}, but with more seeds. {@code coracle simulate} runs any other seed. */
@Tag("long")
@Tag("background")
class SimulationLongTest {
    private static final int SEEDS_AT_ONCE = 10;

    /** Every fault must have occurred within so many seeds. */
    private static final int SEEDS_FOR_ALL_FAULTS = 200;

    @Test
    void clustersSurviveManySeeds() {
        Set<Fault> all = EnumSet.complementOf(EnumSet.range(Fault.FAILED_CHECKPOINT, Fault.NEW_GROUPS));
        assertThat(run(false, 20, all)).isEqualTo(all);
    }

    @Test
    void clustersOnDiskSurviveManySeeds() {
        assertThat(run(true, 10, CheckpointFaults.ALL)).containsAll(CheckpointFaults.ALL);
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

    /** Runs so many seeds, and more while a wanted fault is missing. Returns the faults that have occurred. */
    private static Set<Fault> run(boolean onDisk, int seeds, Set<Fault> wanted) {
        Set<Fault> occurred = EnumSet.noneOf(Fault.class);
        long done = 0;
        while (done < seeds || (!occurred.containsAll(wanted) && done < SEEDS_FOR_ALL_FAULTS)) {
            AtomicLong last = new AtomicLong(done);
            long end = done + SEEDS_AT_ONCE;
            SeedRange.Sum sum = SeedRange.run(onDisk, () -> {
                long seed = last.incrementAndGet();
                return seed <= end ? seed : -1;
            });
            assertThat(sum.failures()).isEmpty();
            occurred.addAll(sum.faults().keySet());
            done = end;
        }
        System.out.println("SimulationLongTest: seeds 1 to " + done);
        return occurred;
    }
}
