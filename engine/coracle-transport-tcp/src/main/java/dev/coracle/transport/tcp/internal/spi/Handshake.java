package dev.coracle.transport.tcp.internal.spi;

import java.util.List;

/**
 * The first frame on a stream between two nodes, in which the sender identifies itself and the node that it expects to
 * reach.
 *
 * @param version the sender's protocol version; see {@link #VERSION}
 * @param clusterId the ID of the sender's cluster
 * @param group the group's ID, or -1 if the sender is a host, whose stream carries all its groups
 * @param node the sender's node ID
 * @param incarnation the unique ID of the sender's data directory
 * @param receiver the ID of the node that the sender expects to reach
 * @param address the sender's advertised {@code host:port} address; empty if it was not sent
 * @param starts the IDs of the most recent starts with the sender's data directory, with the current start last; empty
 *     if they were not sent
 * @param clusterName the name of the sender's cluster; empty if it was not sent
 * @param clusterKind the kind of the sender's cluster; empty if it was not sent
 */
public record Handshake(
        int version,
        long clusterId,
        long group,
        long node,
        long incarnation,
        long receiver,
        String address,
        List<Long> starts,
        String clusterName,
        String clusterKind) {
    /** The version of the native transport protocol that this release uses. */
    public static final int VERSION = 1;

    /**
     * The level of this release, which is the version of Coracle's formats. Handshakes and requests state it, so that a
     * later release can recognize the senders that it no longer serves.
     */
    public static final int LEVEL = 11;
}
