package dev.coracle;

import dev.coracle.internal.status.StatusJson;
import dev.coracle.node.text.Phrase;
import dev.coracle.raft.ConfState;
import dev.coracle.raft.RoleName;
import dev.coracle.raft.Status;
import java.util.List;

/**
 * What a member knows about itself, at one moment. Later versions may add components: use the accessors.
 *
 * @param id its id
 * @param role its role
 * @param term its term
 * @param vote whom it voted for in that term, or 0
 * @param leader who leads as far as it knows, or 0
 * @param commit the highest index known to be committed
 * @param applied the highest index that its state machine has applied
 * @param firstIndex the first entry that it can still send to others without a snapshot
 * @param lastIndex the last entry that is durable here
 * @param snapshotIndex the index of its newest snapshot, or 0
 * @param syncs the syncs of its log since it started
 * @param configuration the members by what they decide
 * @param progress a leader's view of each member, ascending by id; empty on others
 * @param members the members with their addresses, ascending by id
 * @param warnings what an operator should look at, a sentence each
 * @param activity what it is busy with, and what has happened to it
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
    /** Copies the lists. */
    public RaftStatus {
        progress = List.copyOf(progress);
        members = List.copyOf(members);
        warnings = List.copyOf(warnings);
    }

    /** The status of a member to which nothing has happened. */
    public RaftStatus(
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
            List<String> warnings) {
        this(
                id,
                role,
                term,
                vote,
                leader,
                commit,
                applied,
                firstIndex,
                lastIndex,
                snapshotIndex,
                syncs,
                configuration,
                progress,
                members,
                warnings,
                MemberActivity.NONE);
    }

    /** The status of a member about which there is nothing to warn of. */
    public RaftStatus(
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
            List<Member> members) {
        this(
                id,
                role,
                term,
                vote,
                leader,
                commit,
                applied,
                firstIndex,
                lastIndex,
                snapshotIndex,
                syncs,
                configuration,
                progress,
                members,
                List.of());
    }

    /**
     * Tells whether the member is ready for requests: it knows a leader, awaits no snapshot, and stores and applies committed
     * entries within three election timeouts. If not, {@link MemberActivity#unreadyReason} says why. A member that has joined
     * as a voter must have its vote. A host needs no leader of the hosts while one of its groups has a leader.
     */
    public boolean isReady() {
        return (leader != 0 || warnings.stream().anyMatch(Phrase.GROUPS_SERVE_ALONE::begins))
                && activity.unreadyReason().isEmpty();
    }

    /** The JSON that raftify's DebugNode answers. */
    public String toJson() {
        return StatusJson.of(this);
    }
}
