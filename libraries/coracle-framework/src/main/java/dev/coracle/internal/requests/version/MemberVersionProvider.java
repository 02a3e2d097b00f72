package dev.coracle.internal.requests.version;

import dev.coracle.internal.foundation.settings.CompatibilityVersion;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Provides the versions that a group's members run, and the minimum version that the group requires. Implementations
 * are thread-safe.
 */
public interface MemberVersionProvider {
    CompatibilityVersion own();

    /**
     * Returns the version that the cluster requires. A group's rules change only when its own log records that version.
     */
    CompatibilityVersion required();

    /** Returns the remainder of this process's {@link RollbackWindow}. */
    Duration rollbackRemaining();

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
}
