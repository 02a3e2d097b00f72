package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class LevelSimulationTest {
    private static final long FIRST_SEED = Long.getLong("coracle.level.first", 1);
    private static final int SEEDS = Integer.getInteger("coracle.level.seeds", 6);

    @Test
    void theLevelIsRaisedExactlyWhenNoMemberMayRollBack() {
        runSeeds(LevelRaiseScenario::run);
    }

    @Test
    void aDeletionReturnsNoAppliedMessage() {
        runSeeds(DeletedRecipientScenario::run);
    }

    private static void runSeeds(LongConsumer scenario) {
        LongStream.range(FIRST_SEED, FIRST_SEED + SEEDS)
                .forEach(seed -> assertThatCode(() -> scenario.accept(seed))
                        .as("seed %d", seed)
                        .doesNotThrowAnyException());
    }
}
