package dev.coracle.internal.hosts.replicas;

import dev.coracle.GroupStatus;
import dev.coracle.Usage;
import dev.coracle.internal.management.status.ReplicaReport;
import dev.coracle.internal.management.status.WarningClassifier;
import java.util.List;

/**
 * The status of a replica at one moment.
 *
 * @param placed whether the replica is expected to have a leader by now, so that a missing leader is worth a warning
 * @param progress a value that changes whenever the replica stores, applies or restores something
 */
public record ReplicaStatusSample(ReplicaReport report, boolean placed, long progress, List<Usage> usage) {
    public GroupStatus status() {
        return report.status();
    }

    boolean hasStopped() {
        return status().state() == GroupStatus.State.STOPPED;
    }

    /** Returns whether the replica is expected to have a leader, but knows none. */
    boolean isLeaderless() {
        return placed && !hasStopped() && status().leader() == 0;
    }

    /** Returns whether the replica knows a leader, but is not ready or is not a voter yet. */
    boolean isBehind(long host) {
        return placed && status().leader() != 0 && !isCaughtUp(host);
    }

    boolean isCaughtUp(long host) {
        return status().leader() != 0
                && status().unreadyReason().isEmpty()
                && status().voters().contains(host);
    }

    /** Returns the reason why the replica is not {@linkplain #isCaughtUp caught up}. */
    String delay() {
        if (hasStopped()) {
            return WarningClassifier.ofReplica(status().problem().orElse(""));
        }
        if (status().state() != GroupStatus.State.RUNNING) {
            return status().clusterId() == 0 ? "its group is being created" : "it is starting";
        }
        return status().unreadyReason().isEmpty()
                ? "it does not vote yet"
                : WarningClassifier.ofReplica(status().unreadyReason());
    }
}
