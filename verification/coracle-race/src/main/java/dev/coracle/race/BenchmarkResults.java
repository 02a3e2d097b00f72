package dev.coracle.race;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/**
 * Collects benchmark samples, and computes their medians and ratios. Each benchmark configuration is measured
 * repeatedly, once in each pass over all configurations (a turn).
 */
final class BenchmarkResults {
    private final Map<BenchmarkConfiguration, Map<Integer, BenchmarkSample>> samples = new HashMap<>();
    private final Map<SystemUnderTest, Integer> leaderChanges = new EnumMap<>(SystemUnderTest.class);

    /**
     * Records one measurement of a benchmark configuration.
     *
     * @param turn the number of the pass over all configurations in which the sample was taken, counted from the start
     *     of the benchmark
     */
    void add(BenchmarkConfiguration cell, int turn, BenchmarkSample sample) {
        samples.computeIfAbsent(cell, absent -> new TreeMap<>()).put(turn, sample);
    }

    /** Returns all measurements of a benchmark configuration, in the order in which they were taken. */
    List<BenchmarkSample> samples(BenchmarkConfiguration cell) {
        return List.copyOf(byTurn(cell).values());
    }

    /**
     * Returns the median of one metric over all measurements of a benchmark configuration, or NaN if there are none.
     */
    double median(BenchmarkConfiguration cell, ToDoubleFunction<BenchmarkSample> figure) {
        return MedianAndRange.of(samples(cell).stream().mapToDouble(figure).toArray())
                .median();
    }

    /**
     * Returns the throughput ratios of two benchmark configurations, with one ratio for each pass in which both were
     * measured. Measurements from the same pass are close in time, so a slowdown of the machine affects both and
     * largely cancels out.
     */
    MedianAndRange ratio(BenchmarkConfiguration dividend, BenchmarkConfiguration divisor) {
        Map<Integer, BenchmarkSample> divisors = byTurn(divisor);
        return MedianAndRange.of(byTurn(dividend).entrySet().stream()
                .mapToDouble(turn -> {
                    BenchmarkSample other = divisors.get(turn.getKey());
                    return other == null ? Double.NaN : turn.getValue().perSecond() / other.perSecond();
                })
                .filter(Double::isFinite)
                .toArray());
    }

    private Map<Integer, BenchmarkSample> byTurn(BenchmarkConfiguration cell) {
        return samples.getOrDefault(cell, Map.of());
    }

    /** Records how often a system under test changed its leader while under load in one round. */
    void addLeaderChanges(SystemUnderTest contestant, int changes) {
        leaderChanges.merge(contestant, changes, Integer::sum);
    }

    /** Returns how often a system changed its leader under load, over all rounds. */
    int leaderChanges(SystemUnderTest contestant) {
        return leaderChanges.getOrDefault(contestant, 0);
    }
}
