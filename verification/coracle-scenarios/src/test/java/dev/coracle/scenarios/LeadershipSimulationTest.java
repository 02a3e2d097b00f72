package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@link LeadershipSimulation}. {@code -Dcoracle.seed} and {@code -Dcoracle.seeds} select the seeds. */
@Tag("slow")
class LeadershipSimulationTest {
    @Test
    void selectedSeedsPass() {
        long first = Long.getLong("coracle.seed", 1);
        int seeds = Integer.getInteger("coracle.seeds", 20);
        List<Long> failed = new ArrayList<>();
        int electedBehind = 0;
        for (long seed = first; seed < first + seeds; seed++) {
            try {
                electedBehind += LeadershipSimulation.run(seed) ? 1 : 0;
            } catch (AssertionError | RuntimeException e) {
                System.out.println("seed " + seed + " failed:");
                e.printStackTrace(System.out);
                failed.add(seed);
            }
        }
        System.out.println(seeds + " seeds from " + first + ": " + electedBehind + " leaders elected while behind");
        assertThat(failed).as("failed seeds").isEmpty();
        assertThat(electedBehind).isGreaterThanOrEqualTo(seeds / 20);
    }
}
