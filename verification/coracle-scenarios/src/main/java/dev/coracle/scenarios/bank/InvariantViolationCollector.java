package dev.coracle.scenarios.bank;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the simulated bank's permanent invariant violations, which waiting cannot resolve. Guarded by the
 * {@link BankInvariantChecker}.
 *
 * <p>While the test deploys a deliberately faulty release, violations that concern payments are held back. If a group's
 * leader has run that release, the group reports a warning. The payments that the group booked during the deployment
 * are then excluded from the audit.
 */
final class InvariantViolationCollector {
    private record Finding(@Nullable PaymentRequest payment, String text) {}

    private final List<Finding> all = new ArrayList<>();
    private final Set<PaymentRequest> excused = new HashSet<>();

    /**
     * The bookings for which the audit tolerates a lost event or message. A duplicate event or message is still a
     * violation.
     */
    private final Set<Booking> mayBeLost = new HashSet<>();

    /**
     * The payments booked while a deliberately faulty release is deployed, by group name. Null while no such release is
     * deployed.
     */
    private @Nullable Map<String, Set<PaymentRequest>> tried;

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

    /** Excludes the payment that the given booking belongs to from the audit. */
    void excuse(Booking line) {
        excused.add(line.payment());
    }

    boolean excuses(Booking line) {
        return excused.contains(line.payment());
    }

    /**
     * Makes the audit tolerate a missing event for the given booking. If the booking is a debit, its credit or refund
     * may be missing too. All other checks still apply.
     */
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
