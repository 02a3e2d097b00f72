package dev.coracle.store.internal.client;

/** Holds the name of the store's logger. */
public final class StoreLogging {
    /**
     * The logger is named after the public {@code Store} interface. The name is a string because internal classes must
     * not depend on that interface.
     */
    public static final String NAME = "dev.coracle.store.Store";

    private StoreLogging() {}
}
