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
    /** Creates the command; see {@link MemstoreCommand#MemstoreCommand()}. */
    public Memstore() {}

    /** Creates the command; see {@link MemstoreCommand#MemstoreCommand(Consumer)}. */
    public Memstore(Consumer<String> logLevels) {
        super(logLevels);
    }
}
