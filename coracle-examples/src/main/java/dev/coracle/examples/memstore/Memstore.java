package dev.coracle.examples.memstore;

import dev.coracle.server.MemstoreCommand;
import java.util.function.Consumer;

/**
 * The former location of the {@code memstore} command, kept for compatibility. This class is not part of the memstore
 * example.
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
