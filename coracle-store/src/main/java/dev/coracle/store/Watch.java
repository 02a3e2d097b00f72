package dev.coracle.store;

import dev.coracle.RaftException;
import java.util.concurrent.CompletableFuture;

/**
 * A listener's subscription. The listener runs on a thread of Coracle. While it is busy, nothing is queued for it and nobody
 * else is delayed, unless 64 listeners of one store are busy at once: then the others wait. The watch outlasts failures of the cluster.
 */
public interface Watch extends AutoCloseable {
    /**
     * Completes when the watch has ended: normally if it or its store was closed, and otherwise with what the listener or a
     * codec threw, with a {@link StoreException}, or with a {@link RaftException} if the member has stopped or refuses this process.
     */
    CompletableFuture<Watch> ended();

    /** Ends the watch. A call of the listener that has begun, or is just beginning, is not waited for. */
    @Override
    void close();
}
