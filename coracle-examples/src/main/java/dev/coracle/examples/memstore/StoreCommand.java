package dev.coracle.examples.memstore;

import java.util.function.Consumer;

/**
 * The command {@code store}. It is not part of the example.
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
