package dev.coracle.node;

import dev.coracle.node.text.Warnings;
import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.raft.Status;
import java.util.List;

/**
 * A point-in-time view of a node's status.
 *
 * @param raft the status of the Raft core
 * @param firstIndex the index of the oldest entry that can still be sent to followers without a snapshot
 * @param lastIndex the index of the last entry that is durable on this node
 * @param snapshot the newest snapshot, or {@link SnapshotMetadata#EMPTY}
 * @param snapshotting whether a snapshot is in progress
 * @param openRequestBytes the size of the unfinished requests, which {@link NodeConfig.Builder#maxPendingBytes} limits
 * @param outstandingWrites the number of unfinished writes to the log
 * @param syncs the number of syncs since the log was opened
 * @param leaderCommit the highest commit index that a leader has reported, which may be beyond the end of this node's
 *     log
 * @param pendingProposals the number of this node's proposals and configuration changes that are not yet committed
 * @param unreadyReason the reason why the node is not ready, or an empty string if it is ready. A node is ready if it
 *     knows a leader, is not waiting for a snapshot, and stores and applies committed entries within three election
 *     timeouts
 * @param warnings the faults that make the node unfit to lead, such as a full or hung disk, or a hung state machine
 * @param vitals health indicators, such as unresponsive peers and free disk space
 */
public record NodeStatus(
        Status raft,
        long firstIndex,
        long lastIndex,
        SnapshotMetadata snapshot,
        boolean snapshotting,
        long openRequestBytes,
        int outstandingWrites,
        long syncs,
        long leaderCommit,
        int pendingProposals,
        String unreadyReason,
        List<String> warnings,
        Vitals vitals) {
    /** Creates a status with an immutable copy of {@code warnings}. */
    public NodeStatus {
        warnings = Warnings.from(warnings);
    }
}
