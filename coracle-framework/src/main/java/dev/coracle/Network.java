package dev.coracle;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import dev.coracle.transport.grpc.CallHandler;
import java.util.List;

/**
 * A member's network endpoint in a {@link World}: a transport for Raft messages, plus request-response calls. For
 * Coracle's own modules; applications do not need this interface.
 */
public interface Network extends Caller {
    /** Returns the transport that carries Raft messages and snapshots. */
    Transport transport();

    /** Returns the {@code host:port} address that this endpoint is bound to. */
    String boundAddress();

    /** Sets the address that this member advertises to other members. */
    void advertise(String address);

    /**
     * Sets the start history that this member sends to other members, so that they can detect a copied data directory.
     *
     * @param starts a random ID for each start with this data directory, with the current start last
     */
    default void tellStarts(List<Long> starts) {}

    /**
     * Adds a group to the network of a {@linkplain World.Networks#bindHost host}, and returns the network endpoint for
     * the group's local member.
     *
     * <p>That member uses group ID 0 for its transport and snapshots. Messages are routed to the host whose ID is the
     * lower half of the recipient's member ID, so the transport ignores {@code setPeer} and {@code removePeer}.
     * Requests carry the member's ID and, by default, its cluster ID.
     *
     * <p>Closing the transport stops messages and snapshots. Closing the returned endpoint also stops serving requests,
     * after which the group may be attached again.
     *
     * @param group the group's ID, which is the same on all hosts; 0 is the root group, which is attached when the host
     *     binds
     * @param memberId the member's ID in the group, whose lower half is this host's ID
     * @param clusterId the group's own cluster ID, by which incoming requests are routed to {@code callHandler}
     * @throws IllegalArgumentException if the group ID or cluster ID is in use, or the member belongs to another host
     * @throws UnsupportedOperationException if this is not the network of a host
     */
    default Network attach(
            long group, long memberId, long clusterId, SnapshotStore snapshots, CallHandler callHandler) {
        throw new UnsupportedOperationException("this network carries only one group");
    }

    /**
     * Sends the messages that all groups on this host have queued, as one frame per destination host. On a host,
     * {@link Transport#flush} defers sending to this method, even for the root group. This method never blocks, and is
     * cheap if nothing is queued.
     */
    default void flush() {}
}
