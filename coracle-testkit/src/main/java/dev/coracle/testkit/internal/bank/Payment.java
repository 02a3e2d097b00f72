package dev.coracle.testkit.internal.bank;

/**
 * What a customer wants paid.
 *
 * @param number unique in a run, and the key of its request
 * @param bug not 0 if the recipient throws at it until that bug is fixed
 */
public record Payment(int number, String to, int cents, int bug) {
    String timer() {
        return "order " + number;
    }

    /** Whether the recipient refuses or may skip it. Neither leaves a line in its journal. */
    boolean mayReturn() {
        return isUnwanted() || bug > 0;
    }

    /** Whether the recipient refuses it. */
    boolean isUnwanted() {
        return cents % 10 == 0;
    }
}
