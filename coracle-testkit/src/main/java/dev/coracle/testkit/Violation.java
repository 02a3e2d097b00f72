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
     * Creates a violation with a {@link #picture}: an HTML page that shows the operations that are not linearizable.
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
     * If the clients' history is not linearizable, returns an HTML page with a timeline of the offending operations.
     */
    public Optional<String> picture() {
        return Optional.ofNullable(picture);
    }
}
