package dev.coracle.internal.status;

import dev.coracle.GroupCounts;
import dev.coracle.RaftStatus;
import dev.coracle.Usage;
import dev.coracle.node.Reply;
import java.util.List;

/** What the groups of a host add to its status and its report as a member of the root group. Thread-safe. */
public interface HostedGroups {
    /** For a member that runs no other groups. */
    HostedGroups NONE = new HostedGroups() {};

    /** Replies by the deadline with the status, the warnings of the groups, and whether the host still waits for them. */
    default void addTo(RaftStatus status, long deadlineNanos, Reply<RaftStatus> reply) {
        reply.done(status);
    }

    /** As of the last status. */
    default GroupCounts counts() {
        return GroupCounts.UNKNOWN;
    }

    /** As of the last status. */
    default List<Usage> usage() {
        return List.of();
    }
}
