package dev.coracle.race;

/** What the callers ask for. */
public enum Request {
    /** That a command is replicated and applied. */
    WRITE,
    /** A linearizable read. */
    READ
}
