package dev.coracle.internal.management.status;

import dev.coracle.GroupCounts;
import dev.coracle.RaftStatus;
import dev.coracle.Usage;
import dev.coracle.node.Reply;
import java.util.List;

/**
 * Supplies information about the groups that run on a host. The host's member of the root group includes this
 * information in its own status and report. Thread-safe.
 */
public interface HostedGroupsStatus {
    /** An implementation that supplies no information. It is used by standalone members, which host no groups. */
    HostedGroupsStatus NONE = new HostedGroupsStatus() {};

    /**
     * Adds the warnings and the readiness of this host's groups to {@code status}. Passes the combined status to
     * {@code reply}, no later than the deadline.
     */
    default void addTo(RaftStatus status, long deadlineNanos, Reply<RaftStatus> reply) {
        reply.done(status);
    }

    /** Returns whether the host has not been ready since its start. */
    default boolean isStarting() {
        return false;
    }

    /** Returns the counts of the host's groups, as of the last status request. */
    default GroupCounts counts() {
        return GroupCounts.UNKNOWN;
    }

    /**
     * Returns how much of each resource limit this host's groups are using. The values were collected by the last
     * status request.
     */
    default List<Usage> usage() {
        return List.of();
    }
}
