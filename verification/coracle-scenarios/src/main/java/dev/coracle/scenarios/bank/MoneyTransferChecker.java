package dev.coracle.scenarios.bank;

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
 * Checks that each debit is matched by exactly one credit or refund. A debit is exempt if Coracle has reported that its
 * message may have been lost. Guarded by the {@link BankInvariantChecker}.
 */
final class MoneyTransferChecker {
    private final AccountHistoryTracker ledger;
    private final InvariantViolationCollector findings;

    /**
     * The debits that the audit skips, because Coracle has reported missing messages between the paying group and the
     * receiving group.
     */
    private final Set<Booking> inGaps = new HashSet<>();

    /**
     * The debits whose refund may have been lost, because the receiving group was deleted while it still had
     * undelivered messages.
     */
    private final Set<Booking> droppedReturns = new HashSet<>();

    MoneyTransferChecker(AccountHistoryTracker ledger, InvariantViolationCollector findings) {
        this.findings = findings;
        this.ledger = ledger;
    }

    /**
     * Records that Coracle has reported lost messages from {@code sender} to {@code recipient}. The loss may affect
     * unfinished payments in that direction. It may also affect payments in the opposite direction, because a lost
     * message may have been the refund of such a payment.
     */
    void onGap(String sender, String recipient) {
        Set<Booking> present = presentLines();
        settlements().forEach((debit, settlements) -> {
            GroupIncarnation author = ledger.authorOf(debit);
            PaymentRequest payment = debit.payment();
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
     * Records that {@code group} was deleted with undelivered outgoing messages. Those messages may have been refunds
     * of payments that other groups had sent to it.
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
        // A debit normally has either one credit or one refund. It can have both if the recipient credited the payment,
        // was deleted, and was then restored, because the deletion causes a refund of the kind DOUBTFUL_REFUND.
        return now.size() == 1
                || (now.size() == 2
                        && now.stream().anyMatch(line -> line.kind() == Booking.Kind.DOUBTFUL_REFUND)
                        && now.stream().anyMatch(line -> !line.isRefund() && !ledger.isCurrent(ledger.authorOf(line))));
    }

    /** Returns the debits that a deleted group had booked, but whose payments never reached their recipients. */
    List<Booking> unsent(GroupIncarnation life) {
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
     * Returns a map from each debit that was ever booked to its credits and refunds. A group that was restored under a
     * new name inherits the original group's debits. The refunds that such a copy books for inherited debits are left
     * out.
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

    private boolean isInherited(Booking debit, GroupIncarnation life) {
        return !ledger.authorOf(debit).name.equals(life.name) && life.journal.contains(debit);
    }

    private String describe(Booking line) {
        return line + " of " + ledger.authorOf(line);
    }
}
