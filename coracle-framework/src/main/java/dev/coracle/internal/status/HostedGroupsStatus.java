package dev.coracle.internal.status;

import dev.coracle.GroupCounts;
import dev.coracle.RaftStatus;
import dev.coracle.Usage;
import dev.coracle.node.Reply;
import java.util.List;

/** Adds information about a host's groups to the status and report of its root group member. Thread-safe. */
public interface HostedGroupsStatus {
    /** The instance for a member that is not a host, and so adds nothing. */
    HostedGroupsStatus NONE = new HostedGroupsStatus() {};

    /** Adds the groups' warnings and readiness to a status, and replies with the result by the deadline. */
    default void addTo(RaftStatus status, long deadlineNanos, Reply<RaftStatus> reply) {
        reply.done(status);
    }

    /** Returns the counts of the host's groups, as of the last status request. */
    default GroupCounts counts() {
        return GroupCounts.UNKNOWN;
    }

    /** Returns the groups' usage of their limits, as of the last status request. */
    default List<Usage> usage() {
        return List.of();
    }
}
