package dev.coracle.testkit.internal.bank;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Checks that each debit has exactly one credit or refund, unless a loss was reported for that debit. Guarded by the
 * {@link Audit}.
 */
final class Transfers {
    private final Ledger ledger;
    private final Findings findings;

    /** The debits whose messages fall within a reported gap in the messages between two groups. */
    private final Set<Booking> inGaps = new HashSet<>();

    /** The debits whose refund messages may be among the messages that a group's deletion reported as dropped. */
    private final Set<Booking> droppedReturns = new HashSet<>();

    Transfers(Ledger ledger, Findings findings) {
        this.findings = findings;
        this.ledger = ledger;
    }

    /**
     * Records a reported gap in the messages from {@code sender} to {@code recipient}. The gap covers the unsettled
     * payments in that direction, and the returns of payments that went the opposite way.
     */
    void onGap(String sender, String recipient) {
        Set<Booking> present = presentLines();
        settlements().forEach((debit, settlements) -> {
            Life author = ledger.authorOf(debit);
            Payment payment = debit.payment();
            boolean mayReturn = payment.mayReturn();
            boolean isNamed = (author.name.equals(sender) && payment.to().equals(recipient))
                    || (mayReturn
                            && author.name.equals(recipient)
                            && payment.to().equals(sender));
            boolean onlyWaits = ledger.isCurrent(author) && settlements.isEmpty() && !mayReturn;
            boolean isSettled = !mayReturn
                    && present.contains(debit)
                    && settlements.stream().filter(present::contains).count() == 1;
            if (isNamed && !onlyWaits && !isSettled) {
                inGaps.add(debit);
            }
        });
    }

    /**
     * Records that deleting {@code group} dropped its outgoing messages, which may include the returns of payments that
     * it had received.
     */
    void onMessagesDropped(String group, Predicate<String> isAddressee) {
        Set<Booking> present = presentLines();
        settlements().forEach((debit, settlements) -> {
            if (debit.payment().mayReturn()
                    && debit.payment().to().equals(group)
                    && isAddressee.test(ledger.authorOf(debit).name)
                    && settlements.stream().noneMatch(present::contains)) {
                droppedReturns.add(debit);
            }
        });
    }

    List<String> audit() {
        List<String> found = new ArrayList<>();
        Set<Booking> present = presentLines();
        settlements().forEach((debit, ever) -> {
            List<Booking> now = ever.stream().filter(present::contains).toList();
            if (!inGaps.contains(debit)
                    && !findings.excuses(debit)
                    && !isExact(debit, present.contains(debit), now, ever)) {
                found.add("the money is not exact: " + describe(debit)
                        + (present.contains(debit) ? "" : " is gone, and")
                        + " is settled by " + now.stream().map(this::describe).toList()
                        + ", and once was by "
                        + ever.stream()
                                .filter(line -> !present.contains(line))
                                .map(this::describe)
                                .toList());
            }
        });
        return found;
    }

    private boolean isExact(Booking debit, boolean isPresent, List<Booking> now, List<Booking> ever) {
        if (!isPresent) {
            return now.isEmpty() || (now.size() == 1 && !now.get(0).isRefund() && ledger.isOfClosedAccount(debit));
        } else if (now.isEmpty()) {
            return findings.excusesLoss(debit)
                    || droppedReturns.contains(debit)
                    || (ever.isEmpty() && ledger.isRestoredForGoneGroup(debit))
                    || ever.stream()
                            .anyMatch(line ->
                                    !line.isRefund() && (ledger.isOfClosedAccount(line) || ledger.wasDeleted(line)));
        }
        // A debit normally has one settlement. It may have both a doubtful refund and a credit if the recipient applied
        // the payment, was deleted, and was then restored.
        return now.size() == 1
                || (now.size() == 2
                        && now.stream().anyMatch(line -> line.kind() == Booking.Kind.DOUBTFUL_REFUND)
                        && now.stream().anyMatch(line -> !line.isRefund() && !ledger.isCurrent(ledger.authorOf(line))));
    }

    /** Returns the debits of a deleted group whose payments were never delivered. */
    List<Booking> unsent(Life life) {
        Map<Booking, List<Booking>> settlements = settlements();
        return life.journal.stream()
                .filter(line -> line.kind() == Booking.Kind.DEBIT
                        && ledger.authorOf(line).equals(life)
                        && !line.payment().mayReturn()
                        && Objects.requireNonNull(settlements.get(line)).isEmpty())
                .toList();
    }

    private Set<Booking> presentLines() {
        return ledger.current().values().stream()
                .flatMap(life -> ledger.ownLines(life).stream())
                .collect(Collectors.toSet());
    }

    /**
     * Returns each debit that was ever booked, with all its credits and refunds. Omits refunds that a restored copy of
     * a group booked for debits inherited from the original.
     */
    private Map<Booking, List<Booking>> settlements() {
        Map<Booking, List<Booking>> all = new LinkedHashMap<>();
        for (Booking line : ledger.everBooked()) {
            if (line.kind() == Booking.Kind.DEBIT) {
                all.put(line, new ArrayList<>());
            } else if (line.settles() && !(line.isRefund() && isInherited(line.cause(), ledger.authorOf(line)))) {
                Objects.requireNonNull(all.get(line.cause())).add(line);
            }
        }
        return all;
    }

    private boolean isInherited(Booking debit, Life life) {
        return !ledger.authorOf(debit).name.equals(life.name) && life.journal.contains(debit);
    }

    private String describe(Booking line) {
        return line + " of " + ledger.authorOf(line);
    }
}
