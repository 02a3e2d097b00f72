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
    /**
     * Creates the {@code store} command.
     *
     * @param logLevels sets the log levels from a string in the format of {@code CORACLE_LOG}
     */
    public StoreCommand(Consumer<String> logLevels) {
        super(logLevels);
    }
}
