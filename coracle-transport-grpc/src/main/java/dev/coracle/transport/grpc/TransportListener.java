package dev.coracle.transport.grpc;

import dev.coracle.node.StorageException;

/** Hears what happens on the network. Any thread may call, also one of the network's: nothing may block. */
public interface TransportListener {
    /** Hears nothing. */
    TransportListener NONE = new TransportListener() {};

    /** A peer accepted this node's stream. */
    default void connected(long peer, long incarnation) {}

    /**
     * A peer cannot be reached: the connection to it was lost, or the first attempt has failed. Further attempts follow, of
     * which only {@link #connected} tells.
     */
    default void disconnected(long peer) {}

    /** A node of another cluster calls this one as a member of its own, under this node's id. Called at each attempt. */
    default void mistaken(Handshake handshake) {}

    /** As {@link #mistaken}, but the caller expects a member with another id at this address. */
    default void misaddressed(Handshake handshake) {}

    /**
     * A peer refuses this node, or this node refuses what it found at the peer's address. Called once a change, not at
     * each attempt; the attempts go on. {@link RefusalCode#REMOVED} means that this node is no member any more.
     */
    default void refused(long peer, RefusalCode code, String text) {}

    /**
     * The store of snapshots has failed and must not be used any more. One that only found no room for a snapshot goes
     * on, and the snapshot's sender is told.
     */
    default void storageFailed(StorageException failure) {}

    /**
     * A thread that answers calls ended by an error, for want of memory for example. Another one takes its place. A host's
     * transport also reports a full heap that has interrupted a send, after which it must be closed.
     */
    default void failed(Throwable error) {}
}
