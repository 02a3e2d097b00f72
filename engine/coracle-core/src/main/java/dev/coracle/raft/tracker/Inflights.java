package dev.coracle.raft.tracker;

import dev.coracle.raft.Check;
import java.util.Arrays;

/**
 * A sliding window of the unacknowledged appends to one member, oldest first, limited by count and by bytes.
 *
 * <p>The byte limit is soft: an append is allowed while the window is below the limit, even if it then exceeds it.
 */
public final class Inflights {
    private static final int INITIAL_CAPACITY = 4;

    /**
     * The maximum number of unacknowledged appends. If it is lowered below the current {@link #count}, no more appends
     * can be added until enough have been acknowledged.
     */
    private int maxMessages;

    private final long maxBytes;

    /**
     * A ring buffer with the last log index of each in-flight append. The i-th oldest append is at position
     * {@code (start + i) % indexes.length}. The buffer doubles in size when it is full.
     */
    private long[] indexes = {};

    /** The payload size in bytes of each in-flight append, at the same position as in {@link #indexes}. */
    private long[] sizes = {};

    private int start;
    private int count;
    private long bytes;

    /**
     * Creates an empty window of in-flight appends.
     *
     * @param maxMessages the maximum number of append messages in flight, at least 1
     * @param maxBytes the total payload size at which the window is full, or 0 for no limit
     */
    public Inflights(int maxMessages, long maxBytes) {
        Check.that(maxMessages > 0, "in-flight window: maxMessages %d must be positive", maxMessages);
        Check.that(maxBytes >= 0, "in-flight window: maxBytes %d must not be negative", maxBytes);
        this.maxMessages = maxMessages;
        this.maxBytes = maxBytes;
    }

    /**
     * Records a sent append message whose last entry is at {@code index}. The window must not be full, and indexes must
     * be added in ascending order.
     */
    public void add(long index, long payloadBytes) {
        Check.that(!isFull(), "append %d does not fit: %d in flight, %d bytes", index, count, bytes);
        if (count == indexes.length) {
            grow();
        }
        Check.that(count == 0 || index > indexes[slot(count - 1)], "append %d is not behind those in flight", index);
        indexes[slot(count)] = index;
        sizes[slot(count)] = payloadBytes;
        count++;
        bytes += payloadBytes;
    }

    private void grow() {
        int capacity = (int) Math.min(Math.max(INITIAL_CAPACITY, 2L * indexes.length), maxMessages);
        indexes = unrolled(indexes, capacity);
        sizes = unrolled(sizes, capacity);
        start = 0;
    }

    /** Copies a full ring buffer into a larger array, with the oldest element at position 0. */
    private long[] unrolled(long[] ring, int capacity) {
        long[] longer = Arrays.copyOfRange(ring, start, start + capacity);
        System.arraycopy(ring, 0, longer, ring.length - start, start);
        return longer;
    }

    private int slot(int position) {
        int slot = start + position;
        return slot >= indexes.length ? slot - indexes.length : slot;
    }

    /**
     * Removes the acknowledged appends from the window, that is, those whose last entry is at or before {@code index}.
     */
    public void freeUpTo(long index) {
        while (count > 0 && indexes[start] <= index) {
            bytes -= sizes[start];
            count--;
            start = slot(1);
        }
    }

    /** Changes the maximum number of in-flight appends; 0 blocks all further appends. */
    public void setMaxMessages(int maxMessages) {
        Check.that(maxMessages >= 0, "in-flight window: maxMessages %d must not be negative", maxMessages);
        this.maxMessages = maxMessages;
    }

    /** Checks whether the maximum number of in-flight appends is 0, which blocks all appends. */
    public boolean isClosed() {
        return maxMessages == 0;
    }

    /** Returns the size of this window's buffers in bytes. */
    public long bufferBytes() {
        return 2L * Long.BYTES * indexes.length;
    }

    /** Frees the buffers if no append is in flight. */
    public void freeBuffer() {
        if (count == 0) {
            indexes = new long[0];
            sizes = new long[0];
            start = 0;
        }
    }

    /** Returns true if the in-flight appends have reached the limit on their number or on their total size. */
    public boolean isFull() {
        return count >= maxMessages || (maxBytes != 0 && bytes >= maxBytes);
    }

    /** Returns the number of append messages in flight. */
    public int count() {
        return count;
    }

    /** Returns the total payload size of the in-flight appends. */
    public long bytes() {
        return bytes;
    }

    /** Removes all appends from the window. */
    public void reset() {
        start = 0;
        count = 0;
        bytes = 0;
    }

    /** Returns the last log index of the in-flight append at the given position, where 0 is the oldest append. */
    long indexAt(int position) {
        return indexes[slot(position)];
    }

    /** Returns the number of appends that fit into the currently allocated buffers. */
    int capacity() {
        return indexes.length;
    }
}
