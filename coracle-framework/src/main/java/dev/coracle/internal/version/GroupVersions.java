package dev.coracle.internal.version;

import dev.coracle.internal.settings.Version;
import dev.coracle.node.Reply;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** What a group knows of the versions that its members run, and of the version that it requires. Thread-safe. */
public interface GroupVersions {
    Version own();

    Version required();

    /** A member that has not answered yet counts with the required version. */
    int lowestApplicationVersion();

    /** Tells whether a majority of the current voters have stated a version. */
    boolean isMajorityKnown();

    /** Another member whose last stated version has no checkpoints. */
    OptionalLong anyOnHeap();

    /**
     * Checks a level that is too low to be required by an entry. Such commands worked before members stated versions, also
     * with a member down, so only a member that is known to be older stops them.
     */
    void unlessAnyIsOlder(Version needed, long deadlineNanos, Reply<?> reply, Runnable send);

    /**
     * Finds the version that the cluster may require without an operator, because no older release has run in the cluster. Calls
     * {@code next} on any thread within an election timeout: with {@link Version#NONE} if a release below level 8 may have run, and with
     * an empty result if a member does not respond.
     */
    void askFounders(Consumer<Optional<Version>> next);
}
