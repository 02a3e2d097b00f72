package dev.coracle.race;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/** Collects the samples of all turns, and computes their medians and ratios. */
final class Results {
    private final Map<Cell, Map<Integer, Sample>> samples = new HashMap<>();
    private final Map<Contestant, Integer> leaderChanges = new EnumMap<>(Contestant.class);

    /**
     * Records one sample.
     *
     * @param turn the number of the turn, counted across all rounds
     */
    void add(Cell cell, int turn, Sample sample) {
        samples.computeIfAbsent(cell, absent -> new TreeMap<>()).put(turn, sample);
    }

    /** The samples of a cell, one for each turn in which it was measured. */
    List<Sample> samples(Cell cell) {
        return List.copyOf(byTurn(cell).values());
    }

    /** Returns the median of one metric over all turns, or NaN if there are no samples. */
    double median(Cell cell, ToDoubleFunction<Sample> figure) {
        return Spread.of(samples(cell).stream().mapToDouble(figure).toArray()).median();
    }

    /**
     * The rate of one cell divided by that of another, for each turn that has both. The two measurements of a turn are close
     * in time, so a machine that becomes slower changes their ratio less than their rates.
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

    /** Notes how often a contestant changed its leader under load in a round. */
    void addLeaderChanges(Contestant contestant, int changes) {
        leaderChanges.merge(contestant, changes, Integer::sum);
    }

    /** Returns how often a system changed its leader under load, over all rounds. */
    int leaderChanges(Contestant contestant) {
        return leaderChanges.getOrDefault(contestant, 0);
    }
}
