package dev.coracle.entities.internal.client;

import dev.coracle.RaftException;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the bytes that the unfinished pages of one entity type hold in a host or client. Thread-safe. */
public final class PageBudget {
    private final long maxBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    PageBudget() {
        this(Runtime.getRuntime().maxMemory() / 8);
    }

    PageBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Counts further bytes of a page, and returns false if the page must be refused. A page that is alone always fits.
     *
     * @param pageBytes all bytes of the page, including the new ones
     */
    boolean reserve(long bytes, long pageBytes) {
        return usedBytes.addAndGet(bytes) <= Math.max(maxBytes, pageBytes);
    }

    void release(long bytes) {
        usedBytes.addAndGet(-bytes);
    }

    RaftException refusal() {
        return new RaftException(
                RaftException.Kind.OVERLOADED,
                RaftException.Certainty.RETRY,
                null,
                "the caller's unfinished pages exceed " + maxBytes
                        + " bytes; request fewer pages concurrently, or smaller ones",
                null);
    }
}
