package dev.coracle.race;

import java.util.concurrent.CompletableFuture;

/**
 * The object to which a benchmark sends its requests: a {@link BenchmarkNode} in the same process, or a client of the cluster. A
 * client class must have a public constructor that takes a {@link BenchmarkClusterConfig}. Only one thread calls a target, and it uses
 * only the operations that the system under test ({@link SystemUnderTest}) supports.
 */
public interface BenchmarkTarget {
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
