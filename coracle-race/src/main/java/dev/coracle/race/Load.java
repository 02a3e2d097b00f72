package dev.coracle.race;

import java.util.Locale;

/**
 * How many requests the callers make.
 *
 * @param arrival what decides when the next request is made
 * @param amount the requests in flight, or those that arrive in a second
 */
public record Load(Arrival arrival, int amount) {
    /** What each of the contestants takes at once with its defaults. */
    public static final int MOST_IN_FLIGHT = 4_096;

    /** What decides when the next request is made. */
    public enum Arrival {
        /** The answer to an earlier one. */
        IN_FLIGHT,
        /** Chance. */
        RANDOM
    }

    /** So many are under way at any moment. */
    public static Load inFlight(int number) {
        return new Load(Arrival.IN_FLIGHT, number);
    }

    /** So many arrive in a second, on average. */
    public static Load random(int perSecond) {
        return new Load(Arrival.RANDOM, perSecond);
    }

    /** The words for it in tables and sentences. */
    public String text() {
        return String.format(
                Locale.ROOT, "%,d %s", amount, arrival == Arrival.RANDOM ? "a second at random" : "in flight");
    }
}
