package dev.coracle.race;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BenchmarkResultsTest {
    private static final BenchmarkConfiguration JRAFT = new BenchmarkConfiguration(
            15, LoadProfile.inFlight(64), BenchmarkRequestType.WRITE, SystemUnderTest.JRAFT, ClientLocation.CLIENT);
    private static final BenchmarkConfiguration CORACLE = JRAFT.ofCoracle();

    private final BenchmarkResults results = new BenchmarkResults();

    @Test
    void theMedianIsTheValueInTheMiddleOrTheMeanOfTwo() {
        assertThat(MedianAndRange.of(3, 1, 100)).isEqualTo(new MedianAndRange(3, 1, 100));
        assertThat(MedianAndRange.of(4, 1, 100, 2).median()).isEqualTo(3);
        assertThat(MedianAndRange.of().median()).isNaN();
    }

    @Test
    void aFigureIsTheMedianOfItsTurns() {
        add(1, JRAFT, 10);
        add(2, JRAFT, 90);
        add(3, JRAFT, 20);
        add(3, JRAFT.atLeader(), 7);

        assertThat(results.median(JRAFT, BenchmarkSample::perSecond)).isEqualTo(20);
        assertThat(results.median(JRAFT.atLeader(), BenchmarkSample::perSecond)).isEqualTo(7);
        assertThat(results.median(CORACLE, BenchmarkSample::perSecond)).isNaN();
    }

    @Test
    void aRatioComparesMeasurementsOfTheSameTurn() {
        // The machine becomes ten times slower, and the ratio stays.
        add(1, CORACLE, 3_000);
        add(1, JRAFT, 1_000);
        add(2, CORACLE, 2_000);
        add(2, JRAFT, 1_000);
        add(3, CORACLE, 250);
        add(3, JRAFT, 100);

        assertThat(results.ratio(CORACLE, JRAFT)).isEqualTo(new MedianAndRange(2.5, 2, 3));
    }

    @Test
    void aTurnThatOneOfTheTwoDidNotFinishHasNoRatio() {
        add(1, CORACLE, 300);
        add(2, JRAFT, 100);
        assertThat(results.ratio(CORACLE, JRAFT).median()).isNaN();

        add(2, CORACLE, 400);
        assertThat(results.ratio(CORACLE, JRAFT).median()).isEqualTo(4);
    }

    private void add(int turn, BenchmarkConfiguration cell, double perSecond) {
        results.add(cell, turn, new BenchmarkSample(100, perSecond, 1, 2, 3, 4, 0, 0));
    }
}
