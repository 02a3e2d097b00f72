package dev.coracle.internal.state;

import dev.coracle.EntryInfo;
import dev.coracle.StateMachine;
import dev.coracle.effects.Returned;
import dev.coracle.internal.base.MemberLogger;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which a {@link ReplicatedState} applies, snapshots and restores its replicated effects (events, timers
 * and messages). Methods are called on the applier thread unless stated otherwise.
 */
public interface EffectStateHandler<C, R extends @Nullable Object> {
    /**
     * Runs the application's commands and handlers for the effect handler. Implementations refuse entries that the
     * operator has chosen to skip, and record any exception that the application throws.
     */
    interface Commands<R extends @Nullable Object> {
        /** Applies a command, or throws a {@link CommandRefusedException} if it is refused or skipped. */
        R apply(EntryInfo entry, byte[] command);

        /**
         * Runs the application's handler for a message that was returned to its sender.
         *
         * @throws CommandRefusedException if the entry is skipped
         */
        <T> T onReturned(EntryInfo entry, Returned message, Supplier<T> code);
    }

    /**
     * Signals that the member's state machine is incompatible with the effects recorded in its log. The message tells
     * the operator what to do.
     */
    final class MismatchException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public MismatchException(String message) {
            super(message);
        }
    }

    /** Returns the group's logger. Thread-safe. */
    MemberLogger log();

    /** Sets the term of the entry that is about to be applied. */
    void onEntry(long term);

    /** Called when an entry has been applied. */
    void afterEntry(long index);

    /**
     * Checks that a command may be applied. Throws a {@link MismatchException} if the state machine is incompatible
     * with the log at this entry, and refuses the command if the group has been closed.
     */
    void beforeCommand(EntryInfo entry);

    /** Applies a command to the state machine, and records the command's effects if it returns normally. */
    R run(StateMachine<C, R> machine, C command, EntryInfo entry);

    /** Applies the data of an {@link EntryEnvelope.OfEffects}, and returns the result for its proposer. */
    @Nullable
    Object apply(EntryInfo entry, byte[] data, Commands<R> commands);

    /**
     * Returns whether the effects are in a state in which a snapshot may be taken. If not, the snapshot is postponed.
     * Thread-safe.
     */
    boolean mayPin();

    /**
     * Captures the current effects (events, timers and messages) for a snapshot, or returns null if the group has never
     * used effects. The returned state writes itself as a {@link ChunkedSnapshotSection}, and does not need to be closed.
     */
    StateMachine.@Nullable PinnedState pin();

    /** Replaces the effects with those of a snapshot. {@code data} is null if the snapshot has none. */
    void restore(@Nullable InputStream data) throws IOException;
}
