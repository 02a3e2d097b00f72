package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link ConsistencySimulation}. {@code -Dcoracle.seed} and {@code -Dcoracle.seeds} select the seeds. */
@Tag("slow")
class ConsistencySimulationTest {
    @Test
    void selectedSeedsPass() {
        long first = Long.getLong("coracle.seed", 1);
        int seeds = Integer.getInteger("coracle.seeds", 8);
        List<Long> failed = new ArrayList<>();
        int outdated = 0;
        for (long seed = first; seed < first + seeds; seed++) {
            try {
                outdated += ConsistencySimulation.run(seed);
            } catch (AssertionError | RuntimeException e) {
                System.out.println("seed " + seed + " failed:");
                e.printStackTrace(System.out);
                failed.add(seed);
            }
        }
        System.out.println(seeds + " seeds from " + first + ": " + outdated + " stale reads missed a write");
        assertThat(failed).as("failed seeds").isEmpty();
        assertThat(outdated).isGreaterThanOrEqualTo(seeds / 4);
    }
}
