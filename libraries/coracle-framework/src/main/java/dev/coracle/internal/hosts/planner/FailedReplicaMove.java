package dev.coracle.internal.hosts.planner;

import dev.coracle.internal.foundation.base.MemberIds;

/**
 * A replica move that failed and was undone.
 *
 * @param recent whether the failure is so recent that the move must not be retried yet. An older failure only makes the
 *     planner prefer other hosts.
 */
public record FailedReplicaMove(long group, long host, String reason, boolean recent) {
    String describe() {
        return "a recent move to " + MemberIds.hostNameOf(host) + " has failed, and will be retried later: " + reason;
    }
}
