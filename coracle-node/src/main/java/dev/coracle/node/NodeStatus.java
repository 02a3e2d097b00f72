package dev.coracle.node;

import dev.coracle.raft.SnapshotMetadata;
import dev.coracle.raft.Status;
import java.util.List;

/**
 * What a node knows about itself, at one moment.
 *
 * @param raft what the core says
 * @param firstIndex the first entry that can still be sent to others without a snapshot
 * @param lastIndex the last entry that is durable here
 * @param snapshot the newest snapshot, or {@link SnapshotMetadata#EMPTY}
 * @param snapshotting whether a snapshot is under way
 * @param openRequestBytes what the requests under way count against {@link NodeConfig.Builder#maxPendingBytes}
 * @param outstandingWrites the writes handed to the storage thread and not yet back
 * @param syncs the number of syncs of the log since it was opened
 * @param leaderCommit the highest index that a leader has said to be committed; this node may lack entries up to there
 * @param pendingProposals the proposals and configuration changes made here whose entries are not committed yet
 * @param unreadyReason why the node is not ready; empty if it knows a leader, awaits no snapshot, and stores and applies
 *     committed entries within three election timeouts
 * @param warnings what keeps the node from serving as a leader: its disk is full or hangs, or its state machine hangs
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
    /** Copies the list. */
    public NodeStatus {
        warnings = List.copyOf(warnings);
    }

    /** The status of a node that is ready and has no warnings. */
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

    /** The status of a node that has heard of no leader's commit index, and has no proposals. */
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
