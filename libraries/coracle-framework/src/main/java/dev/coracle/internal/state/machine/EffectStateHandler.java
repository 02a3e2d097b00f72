package dev.coracle.internal.state.machine;

import dev.coracle.EntryInfo;
import dev.coracle.StateMachine;
import dev.coracle.effects.Returned;
import dev.coracle.internal.foundation.base.MemberLogger;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which a {@link ReplicatedState} applies, snapshots and restores its replicated effects. Methods
 * are called on the applier thread unless stated otherwise.
 */
public interface EffectStateHandler<C, R extends @Nullable Object> {
    /**
     * The callbacks through which an {@code EffectStateHandler} runs application code: commands, and the
     * handlers for messages that were returned to their sender. The callbacks must refuse log entries that an operator
     * has chosen to skip, and record any exception that the application code throws.
     */
    interface Commands<R extends @Nullable Object> {
        /** Applies a command, or throws a {@code CommandRefusedException} if it is refused or skipped. */
        R apply(EntryInfo entry, byte[] command);

        /**
         * Runs the application's handler for a message that was returned to its sender.
         *
         * @throws dev.coracle.CommandRefusedException if the entry is skipped
         */
        <T> T onReturned(EntryInfo entry, Returned message, Supplier<T> code);
    }

    /**
     * Signals that the member's state machine is incompatible with the effects recorded in its log, or would misread its data. The message tells the operator what to do.
     */
    final class MismatchException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public MismatchException(String message) {
            super(message);
        }
    }

    /** Returns the group's logger. Thread-safe. */
    MemberLogger log();

    /** Returns the detector of commands whose outcomes differ from the log. Thread-safe. */
    OutcomeDivergenceDetector outcomes();

    /** Called before a log entry is applied, with the term of that entry. */
    void onEntry(long term);

    /** Called when an entry has been applied. */
    void afterEntry(long index);

    /**
     * Checks that a command may be applied. Throws a {@link MismatchException} if the state machine is incompatible
     * with the log at this entry. Refuses the command if the group has been closed to new commands.
     */
    void beforeCommand(EntryInfo entry);

    /** Applies a command to the state machine, and records the command's effects if it returns normally. */
    R run(StateMachine<C, R> machine, C command, EntryInfo entry);

    /**
     * Applies a log entry that manages the group's effects rather than holding an application command. Returns the
     * result for the entry's proposer.
     *
     * @param data the payload of the entry's {@link EntryEnvelope.OfEffects} envelope
     */
    @Nullable
    Object apply(EntryInfo entry, byte[] data, Commands<R> commands);

    /**
     * Returns whether the group's effects can be captured for a snapshot now. If they cannot, the snapshot is
     * postponed. Thread-safe.
     */
    boolean mayPin();

    /**
     * Captures the current effects for a snapshot, or returns null if the group has never used effects. The returned
     * state writes itself as a {@link ChunkedSnapshotSection}, and does not need to be closed.
     */
    StateMachine.@Nullable PinnedState pin();

    /**
     * Replaces the group's effects with the ones stored in a snapshot. {@code data} is null if the snapshot contains no
     * effects.
     */
    void restore(@Nullable InputStream data) throws IOException;
}
