package dev.coracle;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * What is replicated. Every member applies the same commands in the same order, so {@code apply} must depend on nothing
 * but the state and the command: no clock, no randomness, no iteration over hash tables whose order differs from run to run.
 *
 * <p>A {@link ValueStateMachine} needs no snapshot code.
 *
 * <p>All methods are called by one thread, the applier's; only a pinned state is written by another. An exception out of
 * {@code apply} or {@code restore} stops the node, since the states of the members could differ from there. To refuse a command,
 * return a result that says so, or throw a {@link CommandRefusedException}. Whatever {@code snapshot} or its pinned state throws
 * fails only that snapshot, so they must not change the state.
 *
 * <p>A machine may be started again after its member has stopped. For that the applier itself pins and writes up to 1 MiB of
 * its first state, once; a failure there stops nothing. A later start that finds no snapshot restores that state before
 * its applier runs, on another thread, and is refused if the machine was changed and that state is not known.
 *
 * @param <C> the commands
 * @param <R> the results; {@link Void} if there are none
 */
public interface StateMachine<C, R extends @Nullable Object> {
    /**
     * Applies a command that a majority has stored, and returns what its proposer gets. A result of more than 15 MiB reaches
     * only proposers on the leader; others learn that the command was applied and its result is lost.
     */
    R apply(C command);

    /**
     * Applies a command that a majority has stored, for state machines that use the command's place in the log, or the time at
     * which the leader took it. The members call this method alone; by default it calls {@link #apply(Object)}.
     */
    default R apply(C command, EntryInfo entry) {
        return apply(command);
    }

    /**
     * Pins the state as it is now, to be written while commands go on being applied. Must not take long: it pins, for
     * example by copying references to immutable parts; {@link PinnedState#writeTo} does the work. A member closes one pinned
     * state before it pins the next.
     */
    PinnedState snapshot();

    /**
     * Replaces the state by one that {@link PinnedState#writeTo} wrote, here or on another member. The stream ends where
     * the state ends and need not be closed. If it is damaged, reading throws: nothing was restored then, and the node
     * stops.
     */
    void restore(InputStream in) throws IOException;

    /** A state pinned at one moment: what is written must not show what was applied since. */
    @FunctionalInterface
    interface PinnedState extends AutoCloseable {
        /**
         * Writes the state. Called at most once, by another thread than the applier's, while commands go on being
         * applied.
         */
        void writeTo(OutputStream out) throws IOException;

        /** Unpins the state. Called once, also if writing failed or never began, by any thread. */
        @Override
        default void close() {}
    }
}
