package dev.coracle.codec.raftify;

import dev.coracle.raft.Bytes;

/**
 * The response to a joining node's request for an ID, {@link RequestIdArgs}.
 *
 * @param code whether an ID was reserved
 * @param leaderId the leader's ID
 * @param leaderAddr the leader's address
 * @param reservedId the ID for the new node
 * @param peers the current members, encoded as raftify's {@code Peers} in Bincode
 * @param error the error message, or an empty string; invalid UTF-8 is replaced
 */
public record RequestIdResponse(
        ResultCode code, long leaderId, String leaderAddr, long reservedId, Bytes peers, String error) {}
