package dev.coracle.internal.foundation.base;

/** The logger name shared by all framework classes. */
public final class FrameworkLogging {
    /**
     * The logger name. Applications configure logging by this name, so it must not change when internal classes are
     * renamed.
     */
    public static final String NAME = "dev.coracle.Raft";

    private FrameworkLogging() {}
}
