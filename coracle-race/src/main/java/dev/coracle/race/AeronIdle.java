package dev.coracle.race;

/** What a thread of Aeron does when it finds no work. */
public enum AeronIdle {
    /** It offers its core to other threads: the fastest on two cores. */
    YIELD,
    /** It spins, then yields, then sleeps for up to a millisecond: Aeron's default. */
    BACKOFF,
    /** It sleeps for 50 µs. */
    SLEEP,
    /** It keeps its core, so every thread needs one. */
    SPIN
}
