package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testkit.internal.nemesis.CheckpointFaults;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs a few seeds with state machines on disk. {@code ./coracle simulate --disk} runs any other seed. */
@Tag("slow")
class DiskSimulationTest {
    private static final int SEEDS = 4;

    private static SeedRange.Sum sum;

    @BeforeAll
    static void run() {
        sum = SeedRange.run(true, 1, SEEDS);
    }

    @Test
    void clustersSurviveTheFaultsOfCheckpoints() {
        assertThat(sum.failures()).isEmpty();
        assertThat(sum.faults().keySet()).containsAnyElementsOf(CheckpointFaults.ALL);
    }

    @Test
    void theSeedsOftenSendInstallAndRestoreCheckpoints() {
        assertThat(sum.checkpoints().sent()).isGreaterThan(2 * SEEDS);
        assertThat(sum.checkpoints().installed()).isGreaterThan(2 * SEEDS);
        assertThat(sum.checkpoints().startedFrom()).isGreaterThan(2 * SEEDS);
    }

    @Test
    void theSameSeedGivesTheSameRun() {
        assertThat(SeedRange.hash(Scenarios.ofRegistersOnDisk().run(1)))
                .isEqualTo(sum.hashes().get(1L));
    }
}
