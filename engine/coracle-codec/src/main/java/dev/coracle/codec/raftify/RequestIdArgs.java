package dev.coracle.codec.raftify;

/**
 * A raftify request to reserve an ID for a node that wants to join the cluster.
 *
 * @param raftAddr the address on which the new node will listen
 */
public record RequestIdArgs(String raftAddr) {}
