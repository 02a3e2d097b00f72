package dev.coracle;

import dev.coracle.internal.management.status.StatusJson;
import dev.coracle.node.text.Warnings;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RoleName;
import dev.coracle.raft.Status;
import java.util.List;

/**
 * A point-in-time view of one member's Raft state. Later versions may add record components, so use the accessors
 * rather than the constructor or record patterns.
 *
 * @param id the member's ID
 * @param role the member's Raft role
 * @param term the member's current term
 * @param vote the ID of the member that it voted for in the current term, or 0
 * @param leader the ID of the leader as far as this member knows, or 0
 * @param commit the highest index known to be committed
 * @param applied the highest index that the state machine has applied
 * @param firstIndex the index of the first entry that the member can still send to others without a snapshot
 * @param lastIndex the index of the last entry that is durable on this member
 * @param snapshotIndex the index of the member's latest snapshot, or 0
 * @param syncs the number of times that the log was synced to disk since the member started
 * @param configuration the IDs of the voters and learners
 * @param progress on a leader, the replication progress of each member, sorted by ID; otherwise empty
 * @param members the members with their addresses, sorted by ID
 * @param warnings problems that an operator should look at, one sentence each
 * @param activity the member's current activity and event counters
 */
public record RaftStatus(
        long id,
        RoleName role,
        long term,
        long vote,
        long leader,
        long commit,
        long applied,
        long firstIndex,
        long lastIndex,
        long snapshotIndex,
        long syncs,
        ConfState configuration,
        List<Status.PeerProgress> progress,
        List<Member> members,
        List<String> warnings,
        MemberActivity activity) {
    /** Creates a status with unmodifiable copies of the lists. */
    public RaftStatus {
        progress = List.copyOf(progress);
        members = List.copyOf(members);
        warnings = Warnings.from(warnings);
    }

    /**
     * Returns true if the member is ready to serve requests. A member is ready if it knows a leader, is not waiting for
     * a snapshot, and stores and applies committed entries within three election timeouts. Otherwise,
     * {@link MemberActivity#unreadyReason} gives the reason.
     *
     * <p>A member that joins in order to become a voter is not ready until it has been promoted from learner to voter.
     * A {@link RaftHost} can be ready even if the internal group that all hosts form has no leader, as long as one of
     * the application's groups on the host has a leader.
     */
    public boolean isReady() {
        return (leader != 0 || activity.servesWithoutLeader())
                && activity.unreadyReason().isEmpty();
    }

    /**
     * Returns this status as JSON, in the format that the Rust framework raftify uses for its {@code DebugNode}
     * response.
     */
    public String toJson() {
        return StatusJson.of(this);
    }
}
