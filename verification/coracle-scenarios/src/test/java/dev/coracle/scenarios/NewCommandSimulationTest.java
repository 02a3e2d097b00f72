package dev.coracle.scenarios;

import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class NewCommandSimulationTest {
    private static final int SEEDS = Integer.getInteger("coracle.commands.seeds", 5);

    @Test
    void aRollingReleaseRefusesOnlyTheCommandsThatAMemberCannotDecode() {
        LongStream.rangeClosed(1, SEEDS)
                .forEach(seed -> assertThatCode(() -> NewCommandScenario.run(seed))
                        .as("seed %d", seed)
                        .doesNotThrowAnyException());
    }
}
