package dev.coracle.internal.state;

import dev.coracle.EntryInfo;
import dev.coracle.StateMachine;
import dev.coracle.effects.Returned;
import dev.coracle.internal.base.MemberLog;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The replicated effects, as the {@link Replica} sees them. Called on the applier thread unless stated otherwise. */
public interface EffectHandler<C, R extends @Nullable Object> {
    /** The replica's way to the application, which heeds skipped entries and records what is thrown. */
    interface Commands<R extends @Nullable Object> {
        /** Applies a command, or throws a {@link CommandRefusedException} if it is refused or skipped. */
        R apply(EntryInfo entry, byte[] command);

        /**
         * Runs the code with which the application answers a returned message.
         *
         * @throws CommandRefusedException if the entry is skipped
         */
        <T> T onReturned(EntryInfo entry, Returned message, Supplier<T> code);
    }

    /** The member's machine does not fit the effects of its log. The message says what to do. */
    final class MismatchException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public MismatchException(String message) {
            super(message);
        }
    }

    /** Logs in the name of the group. Thread-safe. */
    MemberLog log();

    /** Sets the term of the entry that follows. */
    void onEntry(long term);

    /** Called when an entry has been applied. */
    void afterEntry(long index);

    /** Throws a {@link MismatchException} if the machine must not get a command here, and refuses the command of a closed group. */
    void beforeCommand(EntryInfo entry);

    /** Gives a command to the machine, and keeps its effects if it returns. */
    R run(StateMachine<C, R> machine, C command, EntryInfo entry);

    /** Applies the data of an {@link Envelope.OfEffects}, and returns the result for its proposer. */
    @Nullable
    Object apply(EntryInfo entry, byte[] data, Commands<R> commands);

    /** False postpones the next snapshot. Thread-safe. */
    boolean mayPin();

    /** Returns null if the group has never used effects. The result writes {@link Pieces}, and need not be closed. */
    StateMachine.@Nullable PinnedState pin();

    /** Replaces the effects by those of a snapshot; {@code data} is null if it has none. */
    void restore(@Nullable InputStream data) throws IOException;
}
