package dev.coracle.race.entities;

import dev.coracle.race.TrialException;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.LongAdder;

/** Checks deposits of one cent: those to one account must be answered with 1, 2, 3 and so on, in any order. Thread-safe. */
final class Balances {
    private final AtomicIntegerArray cents;

    /** The sum of all answers less that of the right ones. Invariant: 0 while nothing is in flight. */
    private final LongAdder difference = new LongAdder();

    Balances(int accounts) {
        cents = new AtomicIntegerArray(accounts);
    }

    static String key(int account) {
        return "account-" + account;
    }

    /** As random as {@link UUID#randomUUID}, for an index, but cheaper for the callers. */
    static UUID newRequestKey() {
        return new UUID(
                ThreadLocalRandom.current().nextLong(),
                ThreadLocalRandom.current().nextLong());
    }

    /** Notes a deposit to any of the first accounts, and gives the key of that one. */
    String choose(int accounts) {
        int account = ThreadLocalRandom.current().nextInt(accounts);
        difference.add(-cents.incrementAndGet(account));
        return key(account);
    }

    void onAnswer(long balance) {
        difference.add(balance);
    }

    void check() throws TrialException {
        if (difference.sum() != 0) {
            throw new TrialException("the answered balances are wrong by " + difference.sum() + " cents in all");
        }
    }
}
