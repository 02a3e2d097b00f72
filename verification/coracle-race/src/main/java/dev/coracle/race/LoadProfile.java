package dev.coracle.race;

import java.util.Locale;

/**
 * The load that the callers generate.
 *
 * @param arrival what triggers the next request
 * @param amount the number of requests in flight, or the requests per second, depending on {@code arrival}
 */
public record LoadProfile(Arrival arrival, int amount) {
    /**
     * The maximum number of requests in flight. Every system under test accepts this many with its default settings.
     */
    public static final int MOST_IN_FLIGHT = 4_096;

    /** The rule that determines when the next request is sent. */
    public enum Arrival {
        /** A closed loop: each response triggers the next request. */
        IN_FLIGHT,
        /** An open loop: requests arrive at random times. */
        RANDOM
    }

    /** Returns a closed-loop load with the given number of requests in flight. */
    public static LoadProfile inFlight(int number) {
        return new LoadProfile(Arrival.IN_FLIGHT, number);
    }

    /** Returns an open-loop load with the given average number of requests per second. */
    public static LoadProfile random(int perSecond) {
        return new LoadProfile(Arrival.RANDOM, perSecond);
    }

    /** Returns a description for use in the report. */
    public String text() {
        return String.format(
                Locale.ROOT, "%,d %s", amount, arrival == Arrival.RANDOM ? "a second at random" : "in flight");
    }
}
