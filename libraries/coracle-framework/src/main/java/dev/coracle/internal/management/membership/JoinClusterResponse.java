package dev.coracle.internal.management.membership;

import java.util.Map;

/**
 * The information that a node needs to join a cluster, issued by the leader.
 *
 * @param clusterId the cluster's ID
 * @param id the member ID reserved for the node
 * @param leader the ID of the leader that issued the ticket
 * @param peers the members' addresses, by ID
 * @param kind the kind of application that the leader runs
 */
public record JoinClusterResponse(long clusterId, long id, long leader, Map<Long, String> peers, String kind) {}
