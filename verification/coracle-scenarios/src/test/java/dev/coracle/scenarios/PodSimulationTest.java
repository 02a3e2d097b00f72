package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.testkit.Fault;
import dev.coracle.testkit.SeedReport;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A few worlds with pods. {@code ./coracle simulate --pods} runs any others. */
@Tag("slow")
class PodSimulationTest {
    private static final int SEEDS = 4;

    @Test
    void podsFormOneClusterAndKeepItsWritesWhileTheyLoseVolumes() {
        List<SeedReport> reports = new ArrayList<>();
        for (long seed = 1; seed <= SEEDS; seed++) {
            System.out.println("PodSimulationTest: seed " + seed);
            reports.add(Scenarios.ofPods().run(seed));
        }
        assertThat(Scenarios.ofPods().run(1).trace()).isEqualTo(reports.get(0).trace());
        assertThat(reports)
                .anyMatch(report -> report.faults().getOrDefault(Fault.EMPTY_DISK, 0) > 1
                        && report.done() > report.operations() / 4);
    }
}
