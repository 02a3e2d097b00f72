package dev.coracle.raft;

/** One step of a configuration change, which affects a single node. A step with node ID 0 is ignored. */
public record ConfChangeSingle(ConfChangeType type, long nodeId) {}
