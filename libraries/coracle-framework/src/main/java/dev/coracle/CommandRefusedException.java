package dev.coracle;

import dev.coracle.node.text.Reason;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Thrown by {@link StateMachine#apply(Object)} or a {@link RaftBuilder#commandCheck} to reject a command, or by a query. The caller
 * receives a {@link RaftException} of kind {@link RaftException.Kind#REFUSED} with this exception as its cause, and all
 * members keep running. Any other exception from {@code apply} stops the member.
 *
 * <p>{@code apply} must throw this exception before it changes the state, and the decision must be deterministic: it
 * may depend only on the state and the command.
 */
public final class CommandRefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The reason that Coracle's own modules recognize. */
    private final Reason reason;

    /**
     * Creates an exception without a stack trace.
     *
     * @param message the reason for the refusal, which is passed to the caller that proposed the command. Null
     *     stands for "refused"
     */
    public CommandRefusedException(@Nullable String message) {
        this(message, Reason.NONE);
    }

    /**
     * Creates a refusal that Coracle's own modules recognize.
     *
     * @hidden
     */
    public CommandRefusedException(@Nullable String message, Reason reason) {
        // A refusal is an expected result, so it does not need a stack trace.
        super(Objects.requireNonNullElse(message, "refused"), null, false, false);
        this.reason = reason;
    }

    /**
     * Returns the reason that Coracle's own modules recognize.
     *
     * @hidden
     */
    public Reason reason() {
        return reason;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
