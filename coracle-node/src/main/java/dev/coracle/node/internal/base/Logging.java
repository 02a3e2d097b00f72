package dev.coracle.node.internal.base;

/** The logger name that the node's classes share. */
public final class Logging {
    /** Applications configure this logger name, so it must not follow the names of internal classes. */
    public static final String NAME = "dev.coracle.node.RaftNode";

    private Logging() {}
}
