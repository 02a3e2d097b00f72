package dev.coracle.node;

import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.raft.Status;
import java.util.List;

/**
 * The status of a node at one moment.
 *
 * @param raft the status of the Raft core
 * @param firstIndex the index of the oldest entry that can still be sent to followers without a snapshot
 * @param lastIndex the index of the last entry that is durable on this node
 * @param snapshot the newest snapshot, or {@link SnapshotMetadata#EMPTY}
 * @param snapshotting whether a snapshot is in progress
 * @param openRequestBytes the size of the unfinished requests, which {@link NodeConfig.Builder#maxPendingBytes} limits
 * @param outstandingWrites the number of unfinished writes to the log
 * @param syncs the number of syncs since the log was opened
 * @param leaderCommit the highest commit index that a leader has reported; this node's log may end before it
 * @param pendingProposals the number of this node's proposals and configuration changes that are not yet committed
 * @param unreadyReason why the node is not ready, or empty if it is. A ready node knows a leader, waits for no
 *     snapshot, and stores and applies committed entries within three election timeouts
 * @param warnings the faults that make the node unfit to lead, such as a full or hung disk, or a hung state machine
 * @param vitals early signs of trouble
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
        warnings = List.copyOf(warnings);
    }

    /** Creates the status of a node that is ready and has no warnings. */
    public NodeStatus(
            Status raft,
            long firstIndex,
            long lastIndex,
            SnapshotMetadata snapshot,
            boolean snapshotting,
            long openRequestBytes,
            int outstandingWrites,
            long syncs,
            long leaderCommit,
            int pendingProposals) {
        this(
                raft,
                firstIndex,
                lastIndex,
                snapshot,
                snapshotting,
                openRequestBytes,
                outstandingWrites,
                syncs,
                leaderCommit,
                pendingProposals,
                "",
                List.of(),
                Vitals.UNKNOWN);
    }

    /**
     * Creates the status of a ready node that has no warnings or pending proposals, and knows no leader's commit index.
     */
    public NodeStatus(
            Status raft,
            long firstIndex,
            long lastIndex,
            SnapshotMetadata snapshot,
            boolean snapshotting,
            long openRequestBytes,
            int outstandingWrites,
            long syncs) {
        this(raft, firstIndex, lastIndex, snapshot, snapshotting, openRequestBytes, outstandingWrites, syncs, 0, 0);
    }
}
