package dev.coracle.node;

import org.jspecify.annotations.Nullable;

/**
 * Lets an application attach a few bytes of its own to Raft heartbeats and their replies. Such an attachment is called
 * a note. The Raft core never sees the notes. They may be lost, delayed, reordered or duplicated.
 *
 * <p>All methods are called on the node's event loop and must return quickly. An exception from them stops the node.
 */
public interface HeartbeatNotes {
    /** The maximum number of bytes that can be attached to a heartbeat or its reply. */
    int MOST_BYTES = 1024;

    /** An implementation that attaches nothing to heartbeats, and ignores what other nodes attach. */
    HeartbeatNotes NONE = new HeartbeatNotes() {
        @Override
        public byte @Nullable [] forFollower(long follower) {
            return null;
        }

        @Override
        public byte @Nullable [] forLeader(long leader) {
            return null;
        }

        @Override
        public void received(long from, byte[] note) {}
    };

    /** Returns the bytes that this leader attaches to its heartbeat to a follower, or null for none. */
    byte @Nullable [] forFollower(long follower);

    /** Returns the bytes that this follower attaches to its reply to a leader's heartbeat, or null for none. */
    byte @Nullable [] forLeader(long leader);

    /** Called with the bytes that another node attached to a heartbeat or to a heartbeat reply. */
    void received(long from, byte[] note);

    /**
     * Returns the leader's highest known commit index, if the application attaches that index to heartbeats and reads
     * it in {@link #received}. The default implementation returns 0.
     *
     * <p>A follower uses this index to detect that it is lagging, and then reports itself as not ready. A follower
     * normally learns the leader's commit index from append messages, but gets none while it waits for a snapshot.
     */
    default long knownCommit() {
        return 0;
    }
}
