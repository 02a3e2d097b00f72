package dev.coracle.transport.http;

import dev.coracle.node.StorageException;

/**
 * Receives a transport's network events, for example to record metrics. Unless stated otherwise, the methods are called
 * on the network thread. They must not block.
 */
public interface TransportListener {
    /** A listener that ignores all events. */
    TransportListener NONE = new TransportListener() {};

    /** Called when a peer becomes reachable, because a stream was opened in either direction or a POST succeeded. */
    default void active(long peer) {}

    /** Called when a previously reachable peer becomes unreachable. */
    default void inactive(long peer, String reason) {}

    /**
     * Called when a peer refuses this node. The transport keeps retrying, and calls this method again only if the
     * outcome changes. {@link Refusal#REMOVED} means that this node is no longer a member.
     */
    default void refused(long peer, Refusal refusal, String text) {}

    /** Called when the given number of message bytes has been sent to a peer. */
    default void sent(long peer, long bytes) {}

    /** Called when the given number of message bytes has been received from a peer. */
    default void received(long peer, long bytes) {}

    /**
     * Called when messages to a peer were dropped or could not be delivered. May be called on the node's event loop.
     */
    default void sendFailed(long peer) {}

    /** Called when data from a peer violated the protocol. */
    default void receiveFailed(long peer) {}

    /** Called with the round-trip time of a probe to a peer. */
    default void roundTrip(long peer, long nanos) {}

    /** Called when an outgoing snapshot transfer has succeeded or failed. */
    default void snapshotSent(long peer, long bytes, boolean failed) {}

    /** Called when a snapshot from a peer has been stored and delivered to the node. */
    default void snapshotReceived(long peer, long bytes) {}

    /**
     * Called when a received snapshot could not be stored. The snapshot store must not be used anymore. May be called
     * on any thread.
     */
    default void storageFailed(StorageException failure) {}
}
