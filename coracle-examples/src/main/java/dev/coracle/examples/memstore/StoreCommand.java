package dev.coracle.examples.memstore;

import java.util.function.Consumer;

/**
 * The former location of the {@code store} command, kept for compatibility. This class is not part of the memstore
 * example.
 *
 * @deprecated use {@link dev.coracle.server.StoreCommand}
 */
@Deprecated
public final class StoreCommand extends dev.coracle.server.StoreCommand {
    /** Creates the command; see {@link dev.coracle.server.StoreCommand#StoreCommand(Consumer)}. */
    public StoreCommand(Consumer<String> logLevels) {
        super(logLevels);
    }
}
