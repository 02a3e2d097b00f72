package dev.coracle.race;

/** The idle strategies that Aeron's threads can use when they have no work. */
public enum AeronIdleStrategy {
    /** Yields the CPU to other threads. This is the fastest strategy on two cores. */
    YIELD,
    /** Spins, then yields, then sleeps for up to a millisecond. This is Aeron's default. */
    BACKOFF,
    /** Sleeps for 50 µs. */
    SLEEP,
    /** Busy-spins, so every thread needs its own core. */
    SPIN
}
