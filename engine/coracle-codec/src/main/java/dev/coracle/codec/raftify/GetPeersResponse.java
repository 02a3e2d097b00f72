package dev.coracle.codec.raftify;

/**
 * The response to raftify's {@code GetPeers} call.
 *
 * @param peersJson a JSON object that maps each node ID to an object with {@code addr}, {@code initial_role} and
 *     {@code client_tls_config}
 */
public record GetPeersResponse(String peersJson) {}
