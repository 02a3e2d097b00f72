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
public interface MemberVersionProvider {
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
     * Runs {@code send}, unless a member is known to run a version older than {@code needed}, in which case {@code
     * reply} fails. This check is used for the earliest format levels, which cannot be recorded in the log as the
     * cluster's minimum. For compatibility with earlier releases, a member whose version is unknown does not block the
     * command.
     */
    void unlessAnyIsOlder(CompatibilityVersion needed, long deadlineNanos, Reply<?> reply, Runnable send);

    /**
     * Determines how far the cluster may raise its minimum version without an operator's confirmation. To do so, asks
     * the cluster's initial members whether an older release has ever run in the cluster.
     *
     * <p>The result is passed to {@code next} within an election timeout, on any thread. It is
     * {@link CompatibilityVersion#NONE} if a release older than version 8 of the data format may have run. It is an
     * empty optional if one of the initial members does not respond.
     */
    void askFounders(Consumer<Optional<CompatibilityVersion>> next);
}
