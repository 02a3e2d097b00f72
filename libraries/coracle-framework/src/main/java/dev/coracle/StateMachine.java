package dev.coracle;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The application state that a Raft cluster replicates. Every member applies the same commands in the same order, so
 * {@code apply} must be deterministic. It may depend only on the state and the command, and not on clocks, random
 * numbers, or an iteration order that varies between runs. For a small state, {@link ValueStateMachine} saves you from
 * writing snapshot code.
 *
 * <p>All methods are called on a single thread, the apply thread. Only a {@link PinnedState} is written on another
 * thread.
 *
 * <p>An exception from {@code apply} or {@code restore} stops the member, because the members' states could otherwise
 * diverge. To reject a command, return an error result or throw a {@link CommandRefusedException}. An exception while
 * taking a snapshot fails only that snapshot, so snapshot code must not change the state.
 *
 * <p>The initial members of a cluster take a snapshot before their first command. A member that restarts or joins
 * therefore calls {@link #restore} before {@code apply}. The state may be kept outside the heap, for example in a file,
 * provided that it is the same on all initial members at their first start, and that {@code restore} replaces all of
 * it.
 *
 * <p>After a member has stopped, its state machine instance can be used to start a member again. If that member has no
 * snapshot, Coracle first resets the instance by restoring its initial state, on the thread that starts the member.
 * This requires that the instance has written a snapshot of at most 1 MiB before its first change. Otherwise it can
 * only join a cluster, or start from a stored snapshot.
 *
 * @param <C> the type of the commands
 * @param <R> the type of the results, or {@link Void} if there are none
 */
public interface StateMachine<C, R extends @Nullable Object> {
    /**
     * Applies a committed command to the state, and returns the result for the caller that proposed it. This method
     * must be deterministic. A result larger than 15 MiB reaches only callers on the leader; other callers learn that
     * the command was applied but its result was lost.
     *
     * @throws CommandRefusedException to reject the command, provided that the state has not been changed
     */
    R apply(C command);

    /**
     * Applies a committed command, with access to its log index and timestamp. Override this method if the state
     * machine needs them. Members call this overload for every command, and the default implementation delegates to
     * {@link #apply(Object)}.
     */
    default R apply(C command, EntryInfo entry) {
        return apply(command);
    }

    /**
     * Captures a point-in-time view of the state, which is written to a snapshot while further commands are applied.
     * This method must be fast: it should only copy references to immutable data, for example, and leave the
     * serialization to {@link PinnedState#writeTo}. A member closes each view before it requests the next.
     */
    PinnedState snapshot();

    /**
     * Replaces the state with a snapshot that {@link PinnedState#writeTo} wrote on this or another member. The stream
     * ends at the end of the snapshot, and need not be closed. If the snapshot is damaged, reading from the stream
     * throws, the restore fails, and the member stops.
     *
     * <p>A member that begins without a snapshot first takes one on trial, on the apply thread, and restores it if it is
     * small. A class with fields must read from the stream, even if it has no state. Otherwise it cannot start a new
     * cluster or group, and its snapshots fail in an existing one. They also fail while all of them are empty although
     * commands change fields. Transient fields do not count.
     */
    void restore(InputStream in) throws IOException;

    /**
     * A point-in-time view of a state machine's state, from which a snapshot is written. Commands that are applied
     * after the view was created must not affect it.
     */
    @FunctionalInterface
    interface PinnedState extends AutoCloseable {
        /**
         * Serializes the captured state to the stream. Called at most once, on a background thread, while further
         * commands are being applied.
         */
        void writeTo(OutputStream out) throws IOException;

        /**
         * Releases the resources of this view. Called exactly once, on any thread, even if writing failed or never
         * started.
         */
        @Override
        default void close() {}
    }
}
