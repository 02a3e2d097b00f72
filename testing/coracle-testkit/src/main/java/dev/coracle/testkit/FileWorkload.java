package dev.coracle.testkit;

import dev.coracle.StateMachine;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Workload} whose state machine keeps its state in files that outlive the process, such as an SQLite database.
 * The files are real, so simulated disk faults do not affect them.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results of commands and queries
 * @param <S> the type of the state machine
 */
public interface FileWorkload<C, R extends @Nullable Object, S extends StateMachine<C, R>> extends Workload<C, R, S> {
    /**
     * Creates the state machine of a member that starts. If it is {@link AutoCloseable}, it is closed when the member's
     * process ends.
     *
     * @param directory the directory for the state machine's files. It keeps its contents across crashes and restarts,
     *     until the simulated machine's disk is replaced
     */
    S newMachine(Path directory);

    /** Throws an {@link UnsupportedOperationException}. The simulation calls {@link #newMachine(Path)} instead. */
    @Override
    default S newMachine() {
        throw new UnsupportedOperationException("a FileWorkload's state machine needs a directory");
    }
}
