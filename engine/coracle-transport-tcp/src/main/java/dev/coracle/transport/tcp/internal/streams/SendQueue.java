package dev.coracle.transport.tcp.internal.streams;

import dev.coracle.raft.Message;
import dev.coracle.transport.tcp.internal.local.LocalGroupRegistration;
import dev.coracle.transport.tcp.internal.wire.Batch;
import dev.coracle.transport.tcp.internal.wire.LazilySerializedPayload;
import org.jspecify.annotations.Nullable;

/**
 * The bounded send queue of a {@link PeerLink}. When it drops a message, it reports the receiver as unreachable to the
 * local node that sent the message.
 *
 * <p>The node's event loop calls {@link #add}, {@link #reject} and {@link #handOver}. The other methods are called by
 * the link's own tasks, which run one at a time.
 */
public interface SendQueue {
    /**
     * The size in bytes at which a frame ends. The receiver delivers only complete frames, so on a slow link a large
     * frame would make a healthy leader seem unresponsive.
     */
    int FRAME_BYTES = 256 << 10;

    /** A queued item for the member {@code to}: either a Raft message or a note (auxiliary data). */
    record Queued(long to, @Nullable Message message, byte @Nullable [] note, int sizeBytes) {
        /** Returns an upper bound for the bytes that this item adds to a frame. */
        int frameBytes() {
            return sizeBytes + Batch.MESSAGE_OVERHEAD_BYTES;
        }
    }

    /**
     * Adds an item, or drops it if the queue is full. A dropped Raft message is reported to the local node, but a
     * dropped note (auxiliary data) is not.
     *
     * @return true if the item was added and is the first since the last call of {@link #handOver}
     */
    boolean add(LocalGroupRegistration group, Queued item);

    /** Reports to the group's local node that a message for the member {@code to} was dropped without being queued. */
    void reject(LocalGroupRegistration group, long to);

    /**
     * Called after one or more calls of {@code add}. Returns a task that makes the added items available for sending.
     * The caller must run it as one of the link's own tasks, which run one at a time.
     */
    Runnable handOver();

    boolean isEmpty();

    /** Removes as many queued messages as fit into one network frame, but at least one, and returns that frame. */
    LazilySerializedPayload nextFrame();

    /** Drops all items. */
    void clear();

    /** Reports the peer as unreachable, unless the current outage has already been reported. */
    void reportUnreachable();

    /**
     * Reports to the local node that the peer refused a TCP connection, which suggests that the peer's process has
     * ended.
     */
    void reportRefusedConnection();

    /** Records that the link has sent all items, so that the next dropped message is reported again. */
    default void caughtUp() {}

    /**
     * Releases this queue's state for a group that has been closed. Items that the group has already queued are still
     * sent. Thread-safe.
     */
    default void forget(LocalGroupRegistration group) {}
}
