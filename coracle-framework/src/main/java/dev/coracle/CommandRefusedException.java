package dev.coracle;

import java.util.Objects;

/**
 * Refuses a command, out of {@link StateMachine#apply(Object)} or a {@link RaftBuilder#commandCheck}. The proposer gets a
 * {@link RaftException} of the kind {@link RaftException.Kind#REFUSED} with this one as its cause, on whichever member it
 * asked; all members continue.
 *
 * <p>The state must not have changed when {@code apply} throws this exception, and whether it does must depend on nothing but
 * the state and the command, as all that {@code apply} does. Any other exception out of {@code apply} stops the member.
 */
public final class CommandRefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** @param message why the command is refused, for its proposer */
    public CommandRefusedException(String message) {
        // A refusal is a result: nobody looks for the place in the code that it came from.
        super(Objects.requireNonNull(message, "message"), null, false, false);
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
