package dev.coracle.cli.scenarios;

import dev.coracle.RaftStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** One process of a cluster, as its application and its probes see it. */
record Pod(long id, Supplier<CompletableFuture<RaftStatus>> status, List<Part> parts, Runnable stop) {
    /** One replicated state. Each holds a number. */
    interface Part {
        /** Raises the number. May be repeated. */
        void write(long number);

        long read();

        /** Whether this process has a copy. It can write and read without one. */
        default boolean hasCopy() {
            return true;
        }

        /** What this process's copy holds now, without waiting for the leader. */
        long readStale();

        /** Why this process's copy has stopped, if it has. */
        default Optional<String> whyStopped() {
            return Optional.empty();
        }

        /** Checks in this process's copy that so many timers are pending, and no event is. */
        default void assertTimersAlone(long count) {}

        /** Makes the state large enough for a slow transfer. */
        default void fill() {}

        /** Brings the state to where it warns that it is full. */
        default void overfill() {
            write(Highest.TOO_HIGH);
        }
    }

    boolean isReady() {
        return status.get().join().isReady();
    }
}
