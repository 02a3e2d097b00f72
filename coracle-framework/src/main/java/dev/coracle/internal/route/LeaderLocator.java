package dev.coracle.internal.route;

import dev.coracle.internal.request.RetryingRequest;
import org.jspecify.annotations.Nullable;

/** Locates the leader of one group. Implementations are thread-safe. */
public interface LeaderLocator {
    /**
     * Returns the destination for the next attempt of a request. Returns null if the locator has handled the request
     * itself, usually by parking it until a search for the leader ends.
     *
     * @param nowNanos the time at which the attempt begins
     */
    @Nullable
    RequestDestination locate(RetryingRequest<?> attempt, long nowNanos);

    /** Returns whether the given member is the known leader. See {@code LeaderRequestRouter.knowsLeader}. */
    boolean knowsLeader(long expected);
}
