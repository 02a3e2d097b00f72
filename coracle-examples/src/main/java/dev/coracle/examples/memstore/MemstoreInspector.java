package dev.coracle.examples.memstore;

import dev.coracle.Inspector;
import dev.coracle.server.MemstoreCommand;

/**
 * Inspects the data directories of the command {@code memstore}. It is not part of the example.
 *
 * @deprecated use {@link MemstoreCommand#inspector}
 */
@Deprecated
public final class MemstoreInspector {
    private MemstoreInspector() {}

    /** An inspector that knows memstore's commands. */
    public static Inspector<?> create() {
        return MemstoreCommand.inspector();
    }
}
