package dev.coracle;

import dev.coracle.internal.base.Kinds;
import org.jspecify.annotations.Nullable;

/**
 * What a cluster runs: a store, or an application, which may have a name. Members refuse joiners, clients and data
 * directories of another kind, so a wrong port or path does no harm.
 *
 * <pre>{@code
 * Raft.builder(new Orders(), commands, results).kind(ClusterKind.application("orders"))
 * }</pre>
 *
 * <p>An application without a name matches every application. Older versions of Coracle, and the directories and backups
 * that they wrote, have no kind and match everything. So does a {@link ClusterClient}.
 */
public final class ClusterKind {
    /** An application without a name, which is the default. */
    public static final ClusterKind APPLICATION = new ClusterKind(Kinds.APPLICATION);

    /** The store of {@code coracle-store}, which sets this kind itself. */
    public static final ClusterKind STORE = new ClusterKind(Kinds.STORE);

    private final String text;

    ClusterKind(String text) {
        this.text = text;
    }

    /**
     * An application with a name. A new data directory records the name, and refuses other names from then on.
     *
     * @throws IllegalArgumentException unless the name has 1 to 200 characters, is not blank, and has no control characters
     */
    public static ClusterKind application(String name) {
        if (name.isBlank() || name.length() > 200 || name.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException("application name: \"" + name
                    + "\" must be 1 to 200 characters, not blank, without control characters");
        }
        return new ClusterKind(Kinds.NAMED + name);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ClusterKind that && text.equals(that.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    /** Returns {@code store}, {@code application} or {@code application:NAME}, as the file {@code cluster} has it. */
    @Override
    public String toString() {
        return text;
    }
}
