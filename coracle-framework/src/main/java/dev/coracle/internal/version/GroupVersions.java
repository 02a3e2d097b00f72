package dev.coracle.internal.version;

import dev.coracle.internal.settings.CompatibilityVersion;
import dev.coracle.node.Reply;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Provides the versions that a group's members run, and the minimum version that the group requires. Implementations
 * are thread-safe.
 */
public interface GroupVersions {
    CompatibilityVersion own();

    CompatibilityVersion required();

    /**
     * Returns the lowest application version of any member. A member that has not reported its version yet is assumed
     * to run the required version.
     */
    int lowestApplicationVersion();

    /** Returns whether a majority of the current voters has reported its version. */
    boolean isMajorityKnown();

    /** Returns the ID of another member whose last reported version does not support checkpoints, if there is one. */
    OptionalLong anyOnHeap();

    /**
     * Runs {@code send} unless a member is known to be older than {@code needed}, in which case {@code reply} fails.
     * This check is for format levels that are too low to be required through the log. Such commands worked before
     * members reported their versions, even with a member down, so an unknown version does not block them.
     */
    void unlessAnyIsOlder(CompatibilityVersion needed, long deadlineNanos, Reply<?> reply, Runnable send);

    /**
     * Finds the version that the cluster may require without an operator, because no older release has run in the cluster. Calls
     * {@code next} on any thread within an election timeout: with {@link CompatibilityVersion#NONE} if a release below level 8 may have run, and with
     * an empty result if a member does not respond.
     */
    void askFounders(Consumer<Optional<CompatibilityVersion>> next);
}
