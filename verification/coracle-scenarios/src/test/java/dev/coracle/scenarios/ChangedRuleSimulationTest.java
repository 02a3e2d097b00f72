package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ChangedRuleSimulationTest {
    private static final long FIRST_SEED = Long.getLong("coracle.seed", 1);
    private static final int SEEDS = Integer.getInteger("coracle.seeds", 10);

    @Test
    void aChangedRuleIsDetectedAndItsRollbackRepairsIt() {
        LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS)
                .forEach(seed -> assertThatCode(() -> ChangedRuleScenario.run(seed))
                        .as("seed %d", seed)
                        .doesNotThrowAnyException());
    }
}
