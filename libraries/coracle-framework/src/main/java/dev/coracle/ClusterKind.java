package dev.coracle;

import dev.coracle.internal.foundation.base.ApplicationKindCompatibility;
import org.jspecify.annotations.Nullable;

/**
 * Identifies what a cluster runs: either Coracle's key-value store or an application, which may have a name. A member
 * rejects any client, data directory or joining member of a different kind, so that a wrong port or path cannot cause
 * damage.
 *
 * <pre>{@code
 * Raft.builder(new Orders(), commands, results).kind(ClusterKind.application("orders"))
 * }</pre>
 *
 * <p>An unnamed application matches every application. The directories and backups of early releases have no kind,
 * and match every kind. A {@link ClusterClient} also matches every kind.
 */
public final class ClusterKind {
    /** The kind of a cluster that runs an unnamed application. This is the default. */
    public static final ClusterKind APPLICATION = new ClusterKind(ApplicationKindCompatibility.APPLICATION);

    /**
     * The kind of a cluster that runs the key-value store from {@code coracle-store}. The store sets this kind
     * automatically.
     */
    public static final ClusterKind STORE = new ClusterKind(ApplicationKindCompatibility.STORE);

    private final String text;

    ClusterKind(String text) {
        this.text = text;
    }

    /**
     * Returns the kind of a cluster that runs the named application. A new data directory records the name, and cannot
     * be used with a different name afterward.
     *
     * @throws IllegalArgumentException if the name is blank, is longer than 200 characters, or contains control
     *     characters
     */
    public static ClusterKind application(String name) {
        if (name.isBlank() || name.length() > 200 || name.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("application name: \"" + name
                    + "\" must be 1 to 200 characters, not blank, without control characters");
        }
        return new ClusterKind(ApplicationKindCompatibility.NAMED + name);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ClusterKind that && text.equals(that.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    /**
     * Returns {@code store}, {@code application} or {@code application:NAME}, as stored in the data directory's
     * {@code cluster} file.
     */
    @Override
    public String toString() {
        return text;
    }
}
