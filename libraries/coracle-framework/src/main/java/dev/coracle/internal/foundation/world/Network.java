package dev.coracle.internal.foundation.world;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import dev.coracle.transport.tcp.internal.spi.CallHandler;
import java.util.List;

/**
 * A member's network endpoint in its runtime environment ({@link World}): a transport for Raft messages, plus
 * request-response calls. For Coracle's own modules; applications do not need this interface.
 *
 * @hidden
 */
public interface Network extends Caller {
    /** Returns the transport that carries Raft messages and snapshots. */
    Transport transport();

    /** Returns the {@code host:port} address that this endpoint is bound to. */
    String boundAddress();

    /** Sets the address that this member advertises to other members. */
    void advertise(String address);

    /**
     * Sets this member's start history, which has the random IDs of up to 32 of the member's starts. The network
     * sends these IDs to the other members, so that they can detect a member that runs on a copied data directory.
     *
     * @param starts a random ID for each start with this data directory, with the current start last
     */
    default void tellStarts(List<Long> starts) {}

    /**
     * Adds a Raft group to the network of a {@linkplain World.Networks#bindHost host}, and returns the network endpoint
     * for the group's local member.
     *
     * <p>The local member addresses its own group as group 0, both in the returned transport and in its snapshot store.
     * The lower 32 bits of a member ID are the ID of the member's host. Messages are routed by that host ID, so the
     * transport ignores {@code setPeer} and {@code removePeer}. Outgoing requests carry the local member's ID and, by
     * default, the group's cluster ID.
     *
     * <p>Closing the transport stops Raft messages and snapshot transfers. Closing the returned endpoint also stops
     * serving requests, after which the group may be attached again.
     *
     * @param group the group's ID, which is the same on all hosts; 0 is the internal root group, which stores the list
     *     of groups and is attached when the host binds its address
     * @param memberId the local member's ID in the group, whose lower 32 bits must be this host's ID
     * @param clusterId the group's own cluster ID, by which incoming requests are routed to {@code callHandler}
     * @throws IllegalArgumentException if the group ID or cluster ID is in use, or the member belongs to another host
     * @throws UnsupportedOperationException if this is not the network of a host
     */
    default Network attach(
            long group, long memberId, long clusterId, SnapshotStore snapshots, CallHandler callHandler) {
        throw new UnsupportedOperationException("this network carries only one group");
    }

    /**
     * Sends the messages that all groups on this host have queued, as one batch per destination host. On a host, a
     * group's {@link Transport#flush} does not send anything until this method is called. This method never blocks, and
     * is cheap if nothing is queued.
     */
    default void flush() {}
}
