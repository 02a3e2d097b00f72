package dev.coracle.race;

/** The kinds of request that the callers send. */
public enum Request {
    /** A command that is replicated and applied. */
    WRITE,
    /** A linearizable read. */
    READ
}
