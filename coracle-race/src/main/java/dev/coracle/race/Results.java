package dev.coracle.race;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/**
 * Collects benchmark samples, and computes their medians and ratios. Each benchmark configuration (a {@code Cell}) is
 * measured repeatedly, once in each pass over all configurations (a turn).
 */
final class Results {
    private final Map<Cell, Map<Integer, Sample>> samples = new HashMap<>();
    private final Map<Contestant, Integer> leaderChanges = new EnumMap<>(Contestant.class);

    /**
     * Records one measurement of a benchmark configuration.
     *
     * @param turn the number of the pass over all configurations in which the sample was taken, counted from the start
     *     of the benchmark
     */
    void add(Cell cell, int turn, Sample sample) {
        samples.computeIfAbsent(cell, absent -> new TreeMap<>()).put(turn, sample);
    }

    /** Returns all measurements of a benchmark configuration, in the order in which they were taken. */
    List<Sample> samples(Cell cell) {
        return List.copyOf(byTurn(cell).values());
    }

    /**
     * Returns the median of one metric over all measurements of a benchmark configuration, or NaN if there are none.
     */
    double median(Cell cell, ToDoubleFunction<Sample> figure) {
        return Spread.of(samples(cell).stream().mapToDouble(figure).toArray()).median();
    }

    /**
     * Returns the throughput ratios of two benchmark configurations, with one ratio for each pass in which both were
     * measured. Measurements from the same pass are close in time, so a slowdown of the machine affects both and
     * largely cancels out.
     */
    Spread ratio(Cell dividend, Cell divisor) {
        Map<Integer, Sample> divisors = byTurn(divisor);
        return Spread.of(byTurn(dividend).entrySet().stream()
                .mapToDouble(turn -> {
                    Sample other = divisors.get(turn.getKey());
                    return other == null ? Double.NaN : turn.getValue().perSecond() / other.perSecond();
                })
                .filter(Double::isFinite)
                .toArray());
    }

    private Map<Integer, Sample> byTurn(Cell cell) {
        return samples.getOrDefault(cell, Map.of());
    }

    /** Records how often a system under test changed its leader while under load in one round. */
    void addLeaderChanges(Contestant contestant, int changes) {
        leaderChanges.merge(contestant, changes, Integer::sum);
    }

    /** Returns how often a system changed its leader under load, over all rounds. */
    int leaderChanges(Contestant contestant) {
        return leaderChanges.getOrDefault(contestant, 0);
    }
}
