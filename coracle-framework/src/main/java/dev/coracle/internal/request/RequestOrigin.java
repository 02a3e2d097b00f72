package dev.coracle.internal.request;

import dev.coracle.Member;
import dev.coracle.RaftException;
import dev.coracle.internal.future.Promise;
import org.jspecify.annotations.Nullable;

/** The member or client to which the application submits its requests. */
public interface RequestOrigin {
    Route route();

    <T extends @Nullable Object> Promise<T> newPromise();

    /** The leader to name in an exception, given the id in the failure; null if unknown. */
    @Nullable
    Member leader(long id);

    /** The error that stopped this member or client, if any. */
    @Nullable
    Throwable failure();

    /** Whether the requests go to a group on hosts, so that their errors name hosts in place of members. */
    default boolean isHosted() {
        return false;
    }

    /** Called when a command has failed and will not be retried. */
    default void commandFailed(RaftException.Kind kind) {}

    /** Called when a read has failed and will not be retried. */
    default void readFailed() {}
}
