package dev.coracle.race.entities;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.race.entities.WrkLoadGenerator.Sample;
import java.util.List;
import org.junit.jupiter.api.Test;

class SpringBenchmarkTest {
    @Test
    void ratiosCompareTheSameTurnAndEveryFailureIsCounted() {
        List<Sample> ours = List.of(sample(100, 0), sample(200, 7), sample(900, 0));
        List<Sample> theirs = List.of(sample(50, 1), sample(400, 0), sample(300, 1));
        assertThat(SpringBenchmark.figures(ours, theirs))
                .containsExactly("200 / 300", "5 / 5", "80 / 80", "7 / 2", "2.00 (0.50 to 3.00)");
    }

    private static Sample sample(int rate, int failed) {
        return new Sample(rate, failed, rate, 5, 80);
    }
}
