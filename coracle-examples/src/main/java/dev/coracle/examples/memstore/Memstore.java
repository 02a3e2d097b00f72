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
    /** Creates the {@code memstore} command for a program that cannot change its log levels at runtime. */
    public Memstore() {}

    /**
     * Creates the {@code memstore} command for a program that can change its log levels at runtime.
     *
     * @param logLevels sets the log levels, as for {@link MemstoreCommand#MemstoreCommand(Consumer)}
     */
    public Memstore(Consumer<String> logLevels) {
        super(logLevels);
    }
}
