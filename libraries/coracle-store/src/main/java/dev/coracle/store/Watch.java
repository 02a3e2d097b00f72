package dev.coracle.store;

import dev.coracle.RaftException;
import java.util.concurrent.CompletableFuture;

/**
 * A listener's subscription to changes in the store. A watch survives cluster outages.
 *
 * <p>The listener runs on one of Coracle's threads. A slow listener does not cause events to pile up in memory, because
 * its next events are fetched only after it returns. It also does not delay other listeners, unless 64 listeners of the
 * same store are busy at once.
 */
public interface Watch extends AutoCloseable {
    /**
     * Returns a future that completes when this watch has ended. The future completes normally if the watch or its
     * store was closed.
     *
     * <p>If the listener or a codec throws, the future fails with that exception. It fails with a
     * {@link StoreException} if the store rejects the watch, and with a {@link RaftException} if the member has stopped
     * or rejects this process.
     */
    CompletableFuture<Watch> ended();

    /** Stops this watch. This method does not wait for a listener call that is running or about to start. */
    @Override
    void close();
}
