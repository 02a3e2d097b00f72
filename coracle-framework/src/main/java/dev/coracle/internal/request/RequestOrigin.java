package dev.coracle.internal.request;

import dev.coracle.Member;
import dev.coracle.RaftException;
import dev.coracle.internal.future.Promise;
import org.jspecify.annotations.Nullable;

/** The member or client on which the application's requests begin. */
public interface RequestOrigin {
    Route route();

    <T extends @Nullable Object> Promise<T> newPromise();

    /** A member that leads; null if it is not known. */
    @Nullable
    Member leader(long told);

    /** What has stopped this side, if a failure has. */
    @Nullable
    Throwable failure();

    /** A command has failed for good. */
    default void commandFailed(RaftException.Kind kind) {}

    /** A read has failed for good. */
    default void readFailed() {}
}
