package dev.coracle.race;

/** The kinds of request that a benchmark sends to the system under test. */
public enum BenchmarkRequestType {
    /** A command that is replicated and applied. */
    WRITE,
    /** A linearizable read. */
    READ
}
