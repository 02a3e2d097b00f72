package dev.coracle.node;

import org.jspecify.annotations.Nullable;

/**
 * Lets the user of a node attach a few bytes, called a note, to heartbeats and their replies. The Raft core never sees
 * the notes. They may be lost, delayed, reordered or duplicated.
 *
 * <p>All methods are called on the node's loop and must return quickly. An exception from them stops the node.
 */
public interface HeartbeatNotes {
    /** The maximum size of a note in bytes. */
    int MOST_BYTES = 1024;

    /** An implementation that sends no notes and ignores received ones. */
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

    /** Returns the note that this leader sends with a heartbeat to a follower, or null for none. */
    byte @Nullable [] forFollower(long follower);

    /** Returns the note that this follower sends with its reply to a leader's heartbeat, or null for none. */
    byte @Nullable [] forLeader(long leader);

    /** Called when a note arrives from another node. */
    void received(long from, byte[] note);

    /**
     * Returns the highest index that the received notes show to be committed; the default is 0. A follower that waits
     * for a snapshot has no other way to learn that it is behind, and therefore not ready.
     */
    default long knownCommit() {
        return 0;
    }
}
