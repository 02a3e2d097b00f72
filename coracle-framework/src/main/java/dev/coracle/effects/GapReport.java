package dev.coracle.effects;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The result of comparing all senders and recipients of hosts. */
public final class GapReport {
    private final List<Gap> gaps;
    private final Map<String, String> problems;
    private final boolean hasGoneGroups;

    /** Coracle creates these; tests may too. */
    public GapReport(List<Gap> gaps, Map<String, String> problems, boolean hasGoneGroups) {
        this.hasGoneGroups = hasGoneGroups;
        this.gaps = List.copyOf(gaps);
        this.problems = Collections.unmodifiableMap(new TreeMap<>(problems));
    }

    /** The gaps that were found, or accepted. */
    public List<Gap> gaps() {
        return gaps;
    }

    /** The groups that may have further gaps, each with the reason why that is not settled. */
    public Map<String, String> problems() {
        return problems;
    }

    /** The groups that have {@link #problems}. */
    public List<String> unanswered() {
        return List.copyOf(problems.keySet());
    }

    /**
     * Whether groups have been deleted, or replaced by copies. A restore or a recovery may then have lost messages that were exchanged with those,
     * and no gap shows that. This includes a deleted group that was restored.
     */
    public boolean hasGoneGroups() {
        return hasGoneGroups;
    }

    @Override
    public String toString() {
        return gaps
                + (problems.isEmpty() ? "" : "; not settled: " + problems)
                + (hasGoneGroups ? "; groups that are gone were not compared" : "");
    }
}
