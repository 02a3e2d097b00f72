package dev.coracle.internal.base;

/** The logger name shared by all framework classes. */
public final class Logging {
    /** Applications configure this name, so it must not follow the names of internal classes. */
    public static final String NAME = "dev.coracle.Raft";

    private Logging() {}
}
