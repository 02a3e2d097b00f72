package dev.coracle.examples.memstore;

import dev.coracle.server.MemstoreCommand;
import java.util.function.Consumer;

/**
 * The command {@code memstore}. It is not part of the example.
 *
 * @deprecated use {@link MemstoreCommand}
 */
@Deprecated
public final class Memstore extends MemstoreCommand {
    /** See {@link MemstoreCommand#MemstoreCommand()}. */
    public Memstore() {}

    /** See {@link MemstoreCommand#MemstoreCommand(Consumer)}. */
    public Memstore(Consumer<String> logLevels) {
        super(logLevels);
    }
}
