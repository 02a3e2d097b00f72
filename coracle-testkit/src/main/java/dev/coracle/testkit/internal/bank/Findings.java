package dev.coracle.testkit.internal.bank;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the bank's permanent invariant violations. Guarded by the {@link Audit}.
 *
 * <p>During a trial deployment of a deliberately faulty release, violations that concern payments are held back. A
 * group that the faulty release has led reports a warning, and the payments that this group booked during the trial are
 * then excluded from the audit.
 */
final class Findings {
    private record Finding(@Nullable Payment payment, String text) {}

    private final List<Finding> all = new ArrayList<>();
    private final Set<Payment> excused = new HashSet<>();

    /** The journal lines whose events and messages are allowed to be lost. Duplicates are still violations. */
    private final Set<Booking> mayBeLost = new HashSet<>();

    /**
     * The payments that each group has booked during the trial of a faulty release; null if no trial is in progress.
     */
    private @Nullable Map<String, Set<Payment>> tried;

    void add(String text) {
        all.add(new Finding(null, text));
    }

    void add(Booking line, String text) {
        all.add(new Finding(line.payment(), text));
    }

    void beforeTrial() {
        tried = new HashMap<>();
    }

    boolean isInTrial() {
        return tried != null;
    }

    void onNewLine(String group, Booking line) {
        if (tried != null) {
            tried.computeIfAbsent(group, absent -> new HashSet<>()).add(line.payment());
        }
    }

    void afterTrial(Set<String> warned) {
        for (String group : warned) {
            excused.addAll(Objects.requireNonNull(tried).getOrDefault(group, Set.of()));
        }
        tried = null;
    }

    /** Excludes the payment of a journal line from the audit. */
    void excuse(Booking line) {
        excused.add(line.payment());
    }

    boolean excuses(Booking line) {
        return excused.contains(line.payment());
    }

    /** Allows the event of a line, and the settlement of a debit, to be missing. All other checks still apply. */
    void excuseLoss(Booking line) {
        mayBeLost.add(line);
    }

    boolean excusesLoss(Booking line) {
        return excuses(line) || mayBeLost.contains(line);
    }

    List<String> list() {
        return all.stream()
                .filter(finding -> finding.payment == null || !(isInTrial() || excused.contains(finding.payment)))
                .map(Finding::text)
                .toList();
    }
}
