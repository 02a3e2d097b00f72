package dev.coracle.codec.raftify;

/**
 * The response to raftify's {@code DebugNode} call.
 *
 * @param resultJson the node's Raft status as a JSON object
 */
public record DebugNodeResponse(String resultJson) {}
