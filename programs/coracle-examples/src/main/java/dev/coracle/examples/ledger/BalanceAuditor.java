package dev.coracle.examples.ledger;

import dev.coracle.examples.ledger.Account.Booking;
import dev.coracle.examples.ledger.Account.Hold;
import dev.coracle.examples.ledger.Account.Request;
import dev.coracle.examples.ledger.Account.Transfer;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Checks the bank's account balances against the responses that callers received, and against the published bookings
 * (balance changes). Thread-safe.
 */
final class BalanceAuditor {
    static final List<String> CUSTOMERS =
            IntStream.range(0, 40).mapToObj(i -> "customer-" + i).toList();
    static final long OPENING_CENTS = 100_000;

    /**
     * The expected state of each account, assuming that every acknowledged command, timer and message has run exactly
     * once. Empty if the accounts were opened by another client, because their history is then unknown.
     */
    private final Map<String, Account> expected = new TreeMap<>();

    private final Map<Long, Long> transfersByFee = new TreeMap<>();

    synchronized void onConfirmed(Request request, Booking booking) {
        expect(booking.account(), booking.cents());
        if (request instanceof Hold hold) {
            expect(booking.account(), hold.cents());
        } else if (request instanceof Transfer transfer) {
            long fee = -booking.cents() - transfer.cents();
            expect(expected.containsKey(transfer.to()) ? transfer.to() : booking.account(), transfer.cents());
            expect(Account.FEES, fee);
            transfersByFee.merge(fee, 1L, Long::sum);
        }
    }

    private void expect(String name, long cents) {
        expected.merge(name, new Account(cents, 1), (old, one) -> new Account(old.cents() + cents, old.bookings() + 1));
    }

    synchronized Map<Long, Long> transfersByFee() {
        return new TreeMap<>(transfersByFee);
    }

    /**
     * Checks the accounts against the published balance changes (bookings), and returns the number of bookings. After a
     * restore from a backup, booking numbers can be reused, and only the last booking with each number counts.
     */
    synchronized long check(Map<String, Account> accounts, List<Booking> published) throws IOException {
        Map<String, Long> cents = new HashMap<>();
        published.forEach(booking -> cents.put(booking.account() + " " + booking.number(), booking.cents()));
        for (Map.Entry<String, Account> each : accounts.entrySet()) {
            String name = each.getKey();
            Account account = each.getValue();
            require("the account " + name, account, expected.getOrDefault(name, account));
            LongSummaryStatistics booked = LongStream.rangeClosed(1, account.bookings())
                    .mapToObj(number -> cents.get(name + " " + number))
                    .filter(Objects::nonNull)
                    .collect(Collectors.summarizingLong(Long::longValue));
            require(
                    "the sum of the published bookings of " + name,
                    new Account(booked.getSum(), booked.getCount()),
                    account);
        }
        require(
                "the bank's money",
                accounts.values().stream().mapToLong(Account::cents).sum(),
                Ledger.TOTAL_CENTS);
        return accounts.values().stream().mapToLong(Account::bookings).sum();
    }

    private static void require(String what, Object found, Object wanted) throws IOException {
        if (!found.equals(wanted)) {
            throw new IOException("FAILED: " + what + " is " + found + " instead of " + wanted);
        }
    }
}
