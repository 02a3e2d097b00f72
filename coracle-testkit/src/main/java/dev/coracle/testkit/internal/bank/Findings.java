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
 * What is wrong for good. While a release with a mistake is tried, findings about new payments are held back: if it has led a group,
 * that group warns, and the warning excuses what the group has booked meanwhile. Guarded by the {@link Audit}.
 */
final class Findings {
    private record Finding(@Nullable Payment payment, String text) {}

    private final List<Finding> all = new ArrayList<>();
    private final Set<Payment> excused = new HashSet<>();

    /** The lines whose events and messages may be lost, but not repeated. */
    private final Set<Booking> mayBeLost = new HashSet<>();

    /** The payments that each group has booked during the trial; null unless one is under way. */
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

    /** Leaves the payment of a line out of the audit. */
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
