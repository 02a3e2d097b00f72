package dev.coracle.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TortureTest {
    @ParameterizedTest
    @CsvSource({"PT0.5S, 1", "PT30S, 50", "PT5M, 500"})
    void aRunNeedsWritesInProportionToItsLength(Duration time, long least) {
        assertThat(ClusterTortureRun.Check.ofLoad(least, time).held()).isTrue();
        assertThat(ClusterTortureRun.Check.ofLoad(least - 1, time).held()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"PT44S, 1000, false", "PT45S, 75, true", "PT45S, 74, false", "PT70S, 75, true", "PT225S, 0, true"})
    void faultsContinueForALimitedTimeUntilThereAreEnoughWrites(Duration elapsed, long acknowledged, boolean isOver) {
        assertThat(ClusterTortureRun.isOver(Duration.ofSeconds(45), elapsed, acknowledged))
                .isEqualTo(isOver);
    }
}
