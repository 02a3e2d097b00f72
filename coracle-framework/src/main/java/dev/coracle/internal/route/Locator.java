package dev.coracle.internal.route;

import dev.coracle.internal.request.Attempt;
import org.jspecify.annotations.Nullable;

/** Tells where the leader of one group is. Thread-safe. */
public interface Locator {
    /**
     * Where to send a try. Returns null if it has dealt with the attempt in another way, usually by parking it until a search ends.
     *
     * @param nowNanos when the try begins
     */
    @Nullable
    Destination locate(Attempt<?> attempt, long nowNanos);

    /** See {@link Route#knowsLeader}. */
    boolean knowsLeader(long expected);
}
