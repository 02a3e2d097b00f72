package dev.coracle.effects;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The result of checking all groups of a cluster for {@linkplain Gap gaps}, typically after a restore. A gap is a
 * disagreement between two groups about which messages have been delivered.
 */
public final class GapReport {
    private final List<Gap> gaps;
    private final Map<String, String> problems;
    private final boolean hasGoneGroups;

    /** Creates a report. Applications need this constructor only in tests. */
    public GapReport(List<Gap> gaps, Map<String, String> problems, boolean hasGoneGroups) {
        this.hasGoneGroups = hasGoneGroups;
        this.gaps = List.copyOf(gaps);
        this.problems = Collections.unmodifiableMap(new TreeMap<>(problems));
    }

    /**
     * Returns the gaps that were found or accepted. Each gap is a disagreement between two groups about which messages
     * have been delivered.
     */
    public List<Gap> gaps() {
        return gaps;
    }

    /**
     * Returns the groups that could not be checked completely for lost messages, as a map from group name to reason.
     * These groups may have gaps that this report does not list.
     */
    public Map<String, String> problems() {
        return problems;
    }

    /**
     * Returns the names of the groups that could not be checked completely for lost messages. These names are the keys
     * of {@link #problems}.
     */
    public List<String> unanswered() {
        return List.copyOf(problems.keySet());
    }

    /**
     * Returns true if any group has ever been deleted, or replaced by a restored copy. In that case, this report may be
     * incomplete: a group that no longer exists cannot be checked for lost messages.
     */
    public boolean hasGoneGroups() {
        return hasGoneGroups;
    }

    @Override
    public String toString() {
        return gaps
                + (problems.isEmpty() ? "" : "; not settled: " + problems)
                + (hasGoneGroups ? "; deleted groups were not compared" : "");
    }
}
