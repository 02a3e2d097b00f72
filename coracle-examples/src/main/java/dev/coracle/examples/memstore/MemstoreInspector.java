package dev.coracle.examples.memstore;

import dev.coracle.Inspector;
import dev.coracle.server.MemstoreCommand;

/**
 * Provides an inspector for the data directories that the {@code memstore} example writes. This class is a tool, and is
 * not part of the example itself.
 *
 * @deprecated use {@link MemstoreCommand#inspector}
 */
@Deprecated
public final class MemstoreInspector {
    private MemstoreInspector() {}

    /** Returns a data directory inspector that can decode the memstore example's commands. */
    public static Inspector<?> create() {
        return MemstoreCommand.inspector();
    }
}
