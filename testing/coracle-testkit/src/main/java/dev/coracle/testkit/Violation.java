package dev.coracle.testkit;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Thrown when a simulation finds that an {@link Invariant} is broken. */
public final class Violation extends AssertionError {
    private static final long serialVersionUID = 1L;

    private final Invariant invariant;
    private final @Nullable String picture;

    /** Creates a violation of {@code invariant}, with {@code text} as its message. */
    public Violation(Invariant invariant, String text, @Nullable Throwable cause) {
        this(invariant, text, cause, null);
    }

    /**
     * Creates a violation of {@code invariant} that comes with a {@link #picture}. The picture is an HTML page with a
     * timeline of the client operations that are not linearizable.
     */
    public Violation(Invariant invariant, String text, @Nullable Throwable cause, @Nullable String picture) {
        super(text, cause);
        this.invariant = invariant;
        this.picture = picture;
    }

    /** Returns the invariant that is broken. */
    public Invariant invariant() {
        return invariant;
    }

    /**
     * Returns an HTML page with a timeline of the client operations that are not linearizable. The result is empty if
     * this violation is not about linearizability.
     */
    public Optional<String> picture() {
        return Optional.ofNullable(picture);
    }
}
