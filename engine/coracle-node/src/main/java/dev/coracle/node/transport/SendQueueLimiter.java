package dev.coracle.node.transport;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Counts and limits the messages and bytes that are queued for one peer. Thread-safe. */
public final class SendQueueLimiter {
    private final int maxMessages;
    private final long maxBytes;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicInteger messages = new AtomicInteger();

    /** Whether messages are being dropped. The flag ensures that each period of drops is reported only once. */
    private final AtomicBoolean dropping = new AtomicBoolean();

    /** Creates a limiter for an empty send queue. */
    public SendQueueLimiter(int maxMessages, long maxBytes) {
        this.maxMessages = maxMessages;
        this.maxBytes = maxBytes;
    }

    /** Reserves space for a message of {@code size} bytes, and returns false if the send queue is full. */
    public boolean reserve(int size) {
        long allBytes = bytes.addAndGet(size);
        int allMessages = messages.incrementAndGet();
        // An empty queue accepts a message of any size, so that a small limit cannot block the message forever.
        if (allMessages <= maxMessages && (allBytes <= maxBytes || allBytes == size)) {
            return true;
        }
        release(size);
        return false;
    }

    /** Releases the queue space that {@link #reserve} took for a message of {@code size} bytes. */
    public void release(int size) {
        bytes.addAndGet(-size);
        messages.decrementAndGet();
    }

    /**
     * Records a dropped message. Returns true for the first drop since {@link #caughtUp}, which the caller should
     * report.
     */
    public boolean drop() {
        return dropping.compareAndSet(false, true);
    }

    /** Records that all queued messages were sent, so that the next drop is reported again. */
    public void caughtUp() {
        dropping.set(false);
    }
}
