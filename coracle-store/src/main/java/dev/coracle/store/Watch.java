package dev.coracle.store;

import dev.coracle.RaftException;
import java.util.concurrent.CompletableFuture;

/**
 * A listener's subscription to changes in the store. A watch survives cluster outages. The listener runs on one of
 * Coracle's threads. While it is busy, no events are buffered for it and other listeners are not delayed, unless 64
 * listeners of the same store are busy concurrently.
 */
public interface Watch extends AutoCloseable {
    /**
     * Returns a future that completes when this watch has ended. It completes normally if the watch or its store was
     * closed. Otherwise it fails with the exception that the listener or a codec threw, with a {@link StoreException},
     * or with a {@link RaftException} if the member has stopped or rejects this process.
     */
    CompletableFuture<Watch> ended();

    /** Stops this watch. This method does not wait for a listener call that is running or about to start. */
    @Override
    void close();
}
