package dev.coracle;

/** The logger of all of the framework's classes. */
final class Logging {
    /** Applications configure this name, so it must not follow the names of internal classes. */
    static final String NAME = "dev.coracle.Raft";

    private Logging() {}
}
