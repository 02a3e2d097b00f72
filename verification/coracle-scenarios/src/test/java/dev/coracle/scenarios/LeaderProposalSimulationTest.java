package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LeaderProposalSimulationTest {
    private static final long FIRST_SEED = Long.getLong("coracle.proposals.seed", 1);
    private static final int SEEDS = Integer.getInteger("coracle.proposals.seeds", 6);

    @Test
    void theLogGetsAPrefixOfEachProposersCommandsInItsTerm() {
        Map<String, Integer> outcomes = new TreeMap<>();
        LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS)
                .forEach(seed -> assertThatCode(() -> LeaderProposalScenario.run(seed)
                                .forEach((outcome, count) -> outcomes.merge(outcome, count, Integer::sum)))
                        .as("seed %d", seed)
                        .doesNotThrowAnyException());

        System.out.println("LeaderProposalSimulationTest: " + outcomes);
        assertThat(outcomes).containsKeys("APPLIED", "REFUSED", "NO_LEADER");
    }
}
