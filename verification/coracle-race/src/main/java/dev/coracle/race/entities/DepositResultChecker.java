package dev.coracle.race.entities;

import dev.coracle.race.BenchmarkFailedException;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.LongAdder;

/**
 * Checks the results of one-cent deposits. The deposits to each account must return the balances 1, 2, 3 and so on, in
 * any order. Thread-safe.
 */
final class DepositResultChecker {
    private final AtomicIntegerArray cents;

    /**
     * The sum of the balances that the deposits have returned, minus the sum of the balances that they were expected to
     * return. It must be 0 whenever no deposit is in flight.
     */
    private final LongAdder difference = new LongAdder();

    DepositResultChecker(int accounts) {
        cents = new AtomicIntegerArray(accounts);
    }

    static String key(int account) {
        return "account-" + account;
    }

    /**
     * Returns a random idempotency key. The keys are distributed as evenly as those of {@link UUID#randomUUID}, but are
     * cheaper to generate.
     */
    static UUID newRequestKey() {
        return new UUID(
                ThreadLocalRandom.current().nextLong(),
                ThreadLocalRandom.current().nextLong());
    }

    /** Picks one of the first {@code accounts} accounts at random, records a deposit to it, and returns its key. */
    String choose(int accounts) {
        int account = ThreadLocalRandom.current().nextInt(accounts);
        difference.add(-cents.incrementAndGet(account));
        return key(account);
    }

    void onAnswer(long balance) {
        difference.add(balance);
    }

    void check() throws BenchmarkFailedException {
        if (difference.sum() != 0) {
            throw new BenchmarkFailedException(
                    "the answered balances are wrong by " + difference.sum() + " cents in all");
        }
    }
}
