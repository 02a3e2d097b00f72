package dev.coracle.scenarios.bank;

/**
 * A payment that a customer requests.
 *
 * @param number a number that is unique within the run, also used as the idempotency key
 * @param bug the number of a simulated bug that makes the recipient throw until the bug is fixed, or 0 for none
 */
public record PaymentRequest(int number, String to, int cents, int bug) {
    String timer() {
        return "order " + number;
    }

    /**
     * Checks whether this payment may be returned to the sender, because the recipient refuses or skips it. In both
     * cases the recipient books nothing.
     */
    boolean mayReturn() {
        return isUnwanted() || bug > 0;
    }

    /** Checks whether the recipient will refuse this payment. */
    boolean isUnwanted() {
        return cents % 10 == 0;
    }
}
