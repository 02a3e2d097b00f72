package dev.coracle;

import dev.coracle.node.SnapshotStore;
import dev.coracle.node.Transport;
import dev.coracle.transport.grpc.CallHandler;
import java.util.List;

/** What a member needs of a network: the node's transport, and single requests beside it. Part of a {@link World}. */
public interface Network extends Caller {
    /** What carries the node's messages. */
    Transport transport();

    /** The address that was bound, {@code host:port}. */
    String boundAddress();

    /** Sets what this node tells the others of where it listens. */
    void advertise(String address);

    /**
     * Sets what this node tells the others of the starts with its data directory: random ids, the one at hand last. By them
     * the others recognise a copy.
     */
    default void tellStarts(List<Long> starts) {}

    /**
     * Adds a group to the network of a {@linkplain World.Networks#bindHost host}, and returns the network of its member here. That
     * member addresses its transport and its snapshots as group 0. It reaches another member at the host whose id is the lower
     * half of the member's id, so its transport ignores {@code setPeer} and {@code removePeer}. Its requests carry its member
     * id and, unless they name another, its cluster id. Closing its transport ends its messages and snapshots. Closing the
     * returned network also stops serving its requests, and the group may then be attached again.
     *
     * @param group the group's id, which is the same on all hosts; 0 is the root group, which was attached by binding
     * @param memberId the member's id in the group; its lower half is this host's id
     * @param clusterId the group's own cluster id, by which requests select {@code callHandler}
     * @throws IllegalArgumentException if the group or the cluster id is in use, or the member belongs to another host
     * @throws UnsupportedOperationException if this is not the network of a host
     */
    default Network attach(
            long group, long memberId, long clusterId, SnapshotStore snapshots, CallHandler callHandler) {
        throw new UnsupportedOperationException("this network carries only one group");
    }

    /**
     * Sends what all groups of a host have queued, as one frame for each other host. On a host, {@link Transport#flush} leaves
     * the sending to this method, also in the root group. It never blocks, and is cheap if nothing is queued.
     */
    default void flush() {}
}
