package dev.coracle.entities;

import dev.coracle.RaftException;
import dev.coracle.entities.internal.format.EntityStringValidator;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Thrown by a command or query to reject the request, for example because a business rule is violated. The command's
 * changes are rolled back. A refusal has a machine-readable code and a human-readable message.
 *
 * <p>The caller's future fails with a {@code RaftException} of kind {@code REFUSED}, from which {@link #in} extracts
 * the refusal. If the call had an idempotency key, a retry receives the same refusal.
 */
public final class Refusal extends RuntimeException {
    /** The refusal code for an entity that does not exist. */
    public static final String NOT_FOUND = "not-found";

    /** The refusal code for an attempt to create an entity that already exists. */
    public static final String EXISTS = "exists";

    /**
     * The refusal code for an idempotency key (request key) that was already used for a different command on this
     * entity.
     */
    public static final String KEY_REUSED = "key-reused";

    /**
     * The refusal code for a message that could not be delivered, because the recipient's shards no longer exist or an
     * operator discarded the message. The sender's compensating command gets this code from
     * {@link Entity#refundReason}.
     */
    public static final String UNDELIVERED = "undelivered";

    /**
     * The refusal code for a message whose recipient's shards were deleted with all their data. The message may have
     * run before the deletion. The sender's compensating command gets this code from {@link Entity#refundReason}.
     */
    public static final String SHARDS_DELETED = "shards-deleted";

    private static final long serialVersionUID = 1L;

    private final String code;

    /**
     * Creates a refusal with the given code and message.
     *
     * @param code a machine-readable code: 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning
     *     with a letter or digit
     * @param message a human-readable message; callers receive its first 500 characters. Null stands for "refused"
     */
    public Refusal(String code, @Nullable String message) {
        super(Objects.requireNonNullElse(message, "refused"), null, false, false);
        this.code = EntityStringValidator.name("code", code);
    }

    /**
     * Extracts the refusal from the exception of a failed call.
     *
     * @param thrown an exception thrown by a future's {@code join()} or {@code get()}, or passed to a callback
     * @return the refusal, or an empty optional if the call failed for another reason
     */
    public static Optional<Refusal> in(Throwable thrown) {
        Throwable cause = RaftException.of(thrown).getCause();
        return cause instanceof Refusal refusal ? Optional.of(refusal) : Optional.empty();
    }

    /** Returns the machine-readable code of this refusal, such as {@link #NOT_FOUND}. */
    public String code() {
        return code;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }

    @Override
    public String toString() {
        return "refused as " + code + ": " + getMessage();
    }
}
