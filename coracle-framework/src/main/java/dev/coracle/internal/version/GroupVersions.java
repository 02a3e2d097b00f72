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

    /**
     * Returns the ID of another member that last reported keeping its state on the heap, and that therefore cannot read
     * checkpoints. Returns empty if there is none.
     */
    OptionalLong anyOnHeap();

    /**
     * Runs {@code send} unless a member is known to be older than {@code needed}, in which case {@code reply} fails.
     * This weaker check is used for the earliest format levels, which a cluster cannot require through its log. A
     * member whose version is unknown does not block the command, because these commands have always worked while a
     * member was down.
     */
    void unlessAnyIsOlder(CompatibilityVersion needed, long deadlineNanos, Reply<?> reply, Runnable send);

    /**
     * Determines the highest version that the cluster may require without an operator's confirmation, by asking the
     * initial members whether an older release has ever run in the cluster. Passes the result to {@code next} within an
     * election timeout, on any thread. The result is {@link CompatibilityVersion#NONE} if a release below format level
     * 8 may have run, and empty if a member does not respond.
     */
    void askFounders(Consumer<Optional<CompatibilityVersion>> next);
}
