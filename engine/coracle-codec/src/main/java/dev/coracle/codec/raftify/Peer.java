package dev.coracle.codec.raftify;

/**
 * The ID and address of one member in a {@link Peers} request.
 *
 * @param nodeId the member's ID
 * @param addr the member's address
 */
public record Peer(long nodeId, String addr) {}
