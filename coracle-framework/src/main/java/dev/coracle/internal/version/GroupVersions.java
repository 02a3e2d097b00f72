package dev.coracle.internal.version;

import dev.coracle.internal.settings.Version;
import dev.coracle.node.Reply;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** What a group knows of the versions that its members run, and of the version that it requires. Thread-safe. */
public interface GroupVersions {
    /** With which release the founders of the cluster have begun their directories. */
    enum Founders {
        /** All with level 8 or a later one. */
        NEW,
        /** One with an earlier level, or that can no longer be told. */
        RELEASED,
        /** A member does not answer. */
        UNKNOWN
    }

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

    /** Calls {@code next} on any thread, within an election timeout. */
    void askFounders(Consumer<Founders> next);
}
