package dev.coracle.race;

import java.util.concurrent.CompletableFuture;

/**
 * The object to which callers send requests: a {@link Node} in their own process, or a client of the cluster. A client
 * must have a public constructor that takes a {@link Site}. A target is called by one thread, and only in ways that its
 * {@link Contestant} supports.
 */
public interface Target {
    /**
     * Proposes a command. The future completes when a majority has the command on disk and it has been applied, and
     * fails if that is not certain.
     */
    default CompletableFuture<?> propose(byte[] command) {
        throw new UnsupportedOperationException(getClass().getSimpleName() + " takes no commands");
    }

    /** Reads the state machine, linearizably. */
    default CompletableFuture<?> read(byte[] query) {
        throw new UnsupportedOperationException(getClass().getSimpleName() + " takes no reads");
    }
}
