package dev.coracle.entities;

import dev.coracle.RaftException;
import dev.coracle.entities.internal.format.Texts;
import java.util.Objects;
import java.util.Optional;

/**
 * Refuses a command or a query, with a code for programs and a message for people. Nothing is changed. The caller's future fails with a {@code
 * RaftException} of the kind {@code REFUSED}, in which {@link #in} finds the refusal. A request key keeps it like a result.
 */
public final class Refusal extends RuntimeException {
    /** The entity does not exist. */
    public static final String NOT_FOUND = "not-found";

    /** The entity exists already. */
    public static final String EXISTS = "exists";

    /** The entity has had another command with this request key. */
    public static final String KEY_REUSED = "key-reused";

    /** A refund's reason: the recipient's shards are gone, too many messages wait for it, or an operator has discarded the message. */
    public static final String UNDELIVERED = "undelivered";

    /** A refund's reason: the recipient's shards were deleted with all their data, perhaps after they had run the message. */
    public static final String SHARDS_DELETED = "shards-deleted";

    private static final long serialVersionUID = 1L;

    private final String code;

    /**
     * Creates a refusal.
     *
     * @param code 1 to 100 ASCII letters, digits, dots, hyphens and underscores, beginning with a letter or digit
     * @param message of which callers get 500 characters
     */
    public Refusal(String code, String message) {
        super(Objects.requireNonNull(message, "message"), null, false, false);
        this.code = Texts.name("code", code);
    }

    /** The refusal in what {@code join()}, {@code get()} or a callback hands out; empty for any other failure. */
    public static Optional<Refusal> in(Throwable thrown) {
        Throwable cause = RaftException.of(thrown).getCause();
        return cause instanceof Refusal refusal ? Optional.of(refusal) : Optional.empty();
    }

    /** What has happened, for programs. */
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
