package dev.coracle.transport.grpc.internal.streams;

import dev.coracle.raft.Message;
import dev.coracle.transport.grpc.internal.local.LocalGroup;
import dev.coracle.transport.grpc.internal.wire.Batch;
import dev.coracle.transport.grpc.internal.wire.Payload;
import org.jspecify.annotations.Nullable;

/**
 * The bounded queue of a {@link PeerLink}. It reports dropped messages to the nodes that sent them. A node's loop thread calls
 * {@link #add}, {@link #reject} and {@link #handOver}; the link's serial context calls the others.
 */
public interface SendQueue {
    /** A queued message or note for the member {@code to}, with its encoded size. */
    record Queued(long to, @Nullable Message message, byte @Nullable [] note, int sizeBytes) {
        /** An upper bound for its size in a batch. */
        int frameBytes() {
            return sizeBytes + Batch.MESSAGE_OVERHEAD_BYTES;
        }
    }

    /**
     * Adds an item, or drops it if the queue is full. A note is dropped silently.
     *
     * @return whether it was added as the first since {@link #handOver}
     */
    boolean add(LocalGroup group, Queued item);

    /** Reports a message that cannot be queued. */
    void reject(LocalGroup group, long to);

    /**
     * Ends a series of additions, and returns a task that makes the added items available for sending. The task must
     * run in the link's serial context.
     */
    Runnable handOver();

    boolean isEmpty();

    /** Removes as many items as one frame holds, and at least one. */
    Payload nextFrame();

    /** Drops all items. */
    void clear();

    /** Reports the peer as unreachable, unless the current outage has already been reported. */
    void reportUnreachable();

    /** Reports that the peer's process has probably ended. */
    void reportRefusedConnection();

    /** Records that the link has sent all items, so that the next dropped message is reported again. */
    default void caughtUp() {}

    /** Releases what is kept for a group whose inbox was closed. Its queued items are still sent. Thread-safe. */
    default void forget(LocalGroup group) {}
}
