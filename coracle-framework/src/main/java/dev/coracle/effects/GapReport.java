package dev.coracle.effects;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The result of checking all groups in a cluster of hosts for {@linkplain Gap gaps} in the messages between them,
 * typically after a restore.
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

    /** Returns the message gaps that were found or accepted. */
    public List<Gap> gaps() {
        return gaps;
    }

    /**
     * Returns the groups that could not be checked completely and may have further gaps, as a map from group name to
     * reason.
     */
    public Map<String, String> problems() {
        return problems;
    }

    /**
     * Returns the names of the groups that could not be checked completely, which are the keys of {@link #problems}.
     */
    public List<String> unanswered() {
        return List.copyOf(problems.keySet());
    }

    /**
     * Returns true if any group has been deleted or replaced by a restored copy, even if a deleted group was later
     * restored. A restore or recovery may then have lost messages to or from those groups without a gap being reported.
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
