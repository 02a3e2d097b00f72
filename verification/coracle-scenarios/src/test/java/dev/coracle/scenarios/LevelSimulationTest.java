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
        runSeeds(SEEDS, LevelRaiseScenario::run);
    }

    @Test
    void aDeletionReturnsNoAppliedMessage() {
        runSeeds(SEEDS, DeletedRecipientScenario::run);
    }

    @Test
    void aDeletionThatOutlastsTheClosureReturnsNoAppliedMessage() {
        runSeeds(SEEDS / 2, DeletedRecipientScenario::runWithLateDeletion);
    }

    @Test
    void aDeletionReturnsNoMessageThatHadAReply() {
        runSeeds(SEEDS / 2, DeletedRecipientScenario::runWithLostReceipt);
    }

    private static void runSeeds(int count, LongConsumer scenario) {
        LongStream.range(FIRST_SEED, FIRST_SEED + count)
                .forEach(seed -> assertThatCode(() -> scenario.accept(seed))
                        .as("seed %d", seed)
                        .doesNotThrowAnyException());
    }
}
