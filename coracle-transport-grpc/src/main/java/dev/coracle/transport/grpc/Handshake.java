package dev.coracle.transport.grpc;

import java.util.List;

/**
 * What the opener of a stream says first: who it is and whom it wants.
 *
 * @param version the protocol's version, {@link #VERSION} here
 * @param clusterId the cluster
 * @param group the group within it, or -1 if the opener is a host, whose stream carries all its groups
 * @param node the opener's id
 * @param incarnation the identity of the opener's data directory
 * @param receiver the id of the node that it wants
 * @param address where the opener listens, {@code host:port}; empty if it does not say
 * @param starts ids of the last starts with the opener's data directory, the one at hand last; empty if it does not say
 * @param clusterName the name of the opener's cluster; empty if it does not say
 * @param clusterKind what the opener's cluster runs; empty if it does not say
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
    /** One without the kind of the cluster. */
    public Handshake(
            int version,
            long clusterId,
            long group,
            long node,
            long incarnation,
            long receiver,
            String address,
            List<Long> starts,
            String clusterName) {
        this(version, clusterId, group, node, incarnation, receiver, address, starts, clusterName, "");
    }

    /** One without the name of the cluster. */
    public Handshake(
            int version,
            long clusterId,
            long group,
            long node,
            long incarnation,
            long receiver,
            String address,
            List<Long> starts) {
        this(version, clusterId, group, node, incarnation, receiver, address, starts, "");
    }

    /** One that says nothing of starts. */
    public Handshake(
            int version, long clusterId, long group, long node, long incarnation, long receiver, String address) {
        this(version, clusterId, group, node, incarnation, receiver, address, List.of());
    }

    /** The version of our protocol. */
    public static final int VERSION = 1;
}
