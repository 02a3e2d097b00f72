package dev.coracle.race;

import java.util.concurrent.CompletableFuture;

/**
 * What callers hand their requests to: a {@link Node} in their own process, or a client of the cluster. A client has a public
 * constructor that takes a {@link Site}. One thread calls, and only where its {@link Contestant} has such callers.
 */
public interface Target {
    /**
     * Hands over a command. The future ends when a majority has the command on disk and it is applied, and fails if that is
     * not certain.
     */
    default CompletableFuture<?> propose(byte[] command) {
        throw new UnsupportedOperationException(getClass().getSimpleName() + " takes no commands");
    }

    /** Reads the state machine, linearizably. */
    default CompletableFuture<?> read(byte[] query) {
        throw new UnsupportedOperationException(getClass().getSimpleName() + " takes no reads");
    }
}
