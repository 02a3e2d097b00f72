package dev.coracle.race;

/** What the callers ask for. */
enum Request {
    /** That a command is replicated and applied. */
    WRITE,
    /** A linearizable read. */
    READ
}
