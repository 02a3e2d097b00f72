package dev.coracle.transport.grpc.internal.port;

import java.util.concurrent.atomic.AtomicLong;

/**
 * One group's share of a host's open requests. A group may hold three times as much as is still free. So one group alone gets
 * three quarters, and however many are flooded, they leave room for a group that holds little. Thread-safe.
 */
public final class RequestShare {
    private static final int HELD_PER_FREE = 3;

    private final AtomicLong calls = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();

    /** Counts a request until {@link #release}, unless the group has used up its share. */
    public boolean maybeTake(int size, long freeCalls, long freeBytes) {
        long otherCalls = calls.getAndIncrement();
        long otherBytes = bytes.getAndAdd(size);
        // The host's own limits apply as well. They alone decide about a group's first request, and the bytes of small
        // ones.
        boolean fits = otherCalls == 0
                || (otherCalls / HELD_PER_FREE < freeCalls
                        && (size <= RequestBudget.SMALL_BYTES || otherBytes / HELD_PER_FREE < freeBytes));
        if (!fits) {
            release(size);
        }
        return fits;
    }

    public void release(int size) {
        calls.decrementAndGet();
        bytes.addAndGet(-size);
    }
}
