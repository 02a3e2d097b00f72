package dev.coracle.internal.requests.retry;

import dev.coracle.Member;
import dev.coracle.RaftException;
import dev.coracle.internal.foundation.future.RequestPromise;
import org.jspecify.annotations.Nullable;

/** The member or client to which the application submits its requests. */
public interface RequestEntryPoint {
    LeaderRequestRouter route();

    <T extends @Nullable Object> RequestPromise<T> newPromise();

    /**
     * Returns the member with the given leader ID, to be reported in an exception. Returns null if the leader is
     * unknown.
     */
    @Nullable
    Member leader(long id);

    /** Returns the error that stopped this member or client, or null if there is none. */
    @Nullable
    Throwable failure();

    /**
     * Returns whether the requests go to a group on multi-group hosts rather than to standalone members. If so, error
     * messages refer to hosts instead of members.
     */
    default boolean isHosted() {
        return false;
    }

    /** Called when a command has failed and will not be retried. */
    default void commandFailed(RaftException.Kind kind) {}

    /** Called when a read has failed and will not be retried. */
    default void readFailed() {}
}
