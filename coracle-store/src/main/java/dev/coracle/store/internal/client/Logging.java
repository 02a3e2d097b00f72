package dev.coracle.store.internal.client;

/** Where the store logs. */
public final class Logging {
    /** The name of the logger: that of the public interface, on which the classes below it must not depend. */
    public static final String NAME = "dev.coracle.store.Store";

    private Logging() {}
}
