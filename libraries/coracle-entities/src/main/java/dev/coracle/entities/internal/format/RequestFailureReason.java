package dev.coracle.entities.internal.format;

import dev.coracle.RaftException;
import dev.coracle.entities.Refusal;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a command or query has failed. The failed request has changed nothing.
 *
 * @param code the code of a refusal, or the empty string for other kinds
 */
public record RequestFailureReason(Kind kind, String code, String text) {
    public enum Kind {
        REFUSED,
        THREW,
        TOO_LARGE,
        UNDECODABLE,
        INVALID_KEY
    }

    public RequestFailureReason {
        if (Objects.requireNonNull(kind, "kind") == Kind.REFUSED) {
            EntityStringValidator.name("code", code);
        }
        text = EntityStringValidator.shortened(text, EntityStringValidator.MAX_REASON_CHARS);
    }

    public static RequestFailureReason of(Kind kind, String text) {
        return new RequestFailureReason(kind, "", text);
    }

    public static RequestFailureReason refused(String code, String text) {
        return new RequestFailureReason(Kind.REFUSED, code, text);
    }

    public boolean isRefusal() {
        return kind == Kind.REFUSED;
    }

    public Refusal refusal() {
        return new Refusal(code, text);
    }

    /** Returns the exception with which the caller's future fails. */
    public RaftException exception() {
        return exception(isRefusal() ? refusal() : null);
    }

    /** Returns the exception with which the caller's future fails, with the given cause. */
    public RaftException exception(@Nullable Throwable cause) {
        RaftException.Kind told = switch (kind) {
            case REFUSED, UNDECODABLE, INVALID_KEY -> RaftException.Kind.REFUSED;
            case THREW -> RaftException.Kind.APPLICATION;
            case TOO_LARGE -> RaftException.Kind.TOO_LARGE;
        };
        return new RaftException(
                told,
                kind == Kind.UNDECODABLE ? RaftException.Certainty.RETRY : RaftException.Certainty.NOT_DONE,
                null,
                text,
                cause);
    }

    @Override
    public String toString() {
        return isRefusal() ? refusal().toString() : text;
    }
}
