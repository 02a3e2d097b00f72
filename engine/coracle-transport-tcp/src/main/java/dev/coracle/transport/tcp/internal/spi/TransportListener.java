package dev.coracle.transport.tcp.internal.spi;

import dev.coracle.node.StorageException;

/**
 * Receives a transport's connection events and failures. The methods may be called on any thread, including network
 * threads, and must not block.
 */
public interface TransportListener {
    /** A listener that ignores all events. */
    TransportListener NONE = new TransportListener() {};

    /**
     * Called when this node has connected to a peer, and the peer has accepted the handshake. {@code incarnation} is
     * the ID of the peer's data directory.
     */
    default void connected(long peer, long incarnation) {}

    /**
     * Called when the connection to a peer was lost, or the first attempt to connect failed. The transport keeps trying
     * to reconnect, but does not call this method again until it has reported {@link #connected}.
     */
    default void disconnected(long peer) {}

    /**
     * Called when a node of a different cluster connects, expecting one of its own members, and that member has the
     * same ID as this node. Called for every connection attempt.
     */
    default void mistaken(Handshake handshake) {}

    /**
     * Called when a node of a different cluster connects, expecting to find one of its own members at this address.
     * This method is used if the expected member's ID differs from this node's ID. If the IDs are equal,
     * {@link #mistaken} is called instead.
     */
    default void misaddressed(Handshake handshake) {}

    /**
     * Called when a peer refuses this node, or this node refuses the node that it found at the peer's address. The
     * transport keeps retrying, and calls this method again only if the outcome changes. {@link RefusalCode#REMOVED}
     * means that this node is no longer a member.
     */
    default void refused(long peer, RefusalCode code, String text) {}

    /**
     * Called when the snapshot store has failed and must not be used anymore. A lack of space for one snapshot is not
     * such a failure, and is reported to the snapshot's sender instead.
     */
    default void storageFailed(StorageException failure) {}

    /**
     * Called when a thread that serves calls has died, for example from an {@code OutOfMemoryError}. The transport
     * replaces the thread. The transport of a multi-group host also calls this method if it runs out of memory while
     * sending. In that case, the transport must be closed.
     */
    default void failed(Throwable error) {}
}
