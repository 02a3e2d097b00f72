package dev.coracle.internal.hosts.replicas;

import dev.coracle.GroupStatus;
import dev.coracle.Usage;
import dev.coracle.internal.status.ReplicaReport;
import dev.coracle.internal.status.Symptoms;
import java.util.List;

/**
 * One look at a replica.
 *
 * @param placed whether the replica should follow a leader now, so that anything else deserves a warning
 * @param silent whether the replica runs, but has not told its status
 * @param progress changes whenever the replica stores, applies or restores something
 */
public record ReplicaSample(ReplicaReport report, boolean placed, boolean silent, long progress, List<Usage> usage) {
    public GroupStatus status() {
        return report.status();
    }

    boolean hasStopped() {
        return status().state() == GroupStatus.State.STOPPED;
    }

    /** Whether it should follow a leader, and does not. */
    boolean isLeaderless() {
        return placed && !hasStopped() && status().leader() == 0;
    }

    /** Whether it knows a leader, but is not ready or does not vote yet. */
    boolean isBehind(long host) {
        return placed && status().leader() != 0 && !isCaughtUp(host);
    }

    boolean isCaughtUp(long host) {
        return status().leader() != 0
                && status().unreadyReason().isEmpty()
                && status().voters().contains(host);
    }

    /** Why it is not {@linkplain #isCaughtUp caught up}. */
    String delay() {
        if (hasStopped()) {
            return Symptoms.ofReplica(status().problem().orElse(""));
        }
        if (status().state() != GroupStatus.State.RUNNING) {
            return status().clusterId() == 0 ? "its group is being created" : "it is starting";
        }
        return status().unreadyReason().isEmpty()
                ? "it does not vote yet"
                : Symptoms.ofReplica(status().unreadyReason());
    }
}
