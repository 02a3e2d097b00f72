package dev.coracle.internal.hosts.replicas;

import dev.coracle.raft.EntryId;
import java.util.List;
import java.util.stream.Stream;

/**
 * A host's report on its replica of a group that is to be recovered.
 *
 * @param clusterId the group's cluster ID in the host's catalogue
 * @param mayBeDamaged whether the replica has stopped for a reason that may be damage to its files
 * @param last the last entry of the replica's log
 * @param voters the member IDs of the voters; empty if the replica has not run
 * @param doubt why the group cannot currently be recovered from this replica; empty if its files were verified
 * @param source the ID that identifies the group as the source of its published events; 0 if it has none or the host
 *     does not know it
 * @param commit the replica's commit index
 * @param outgoing the outgoing voters of a joint configuration, or an empty list
 */
public record ReplicaRecoveryInfo(
        long clusterId,
        boolean mayBeDamaged,
        long term,
        EntryId last,
        List<Long> voters,
        String doubt,
        long source,
        long commit,
        List<Long> outgoing) {
    /** The report of a host that has no replica of the group. */
    public static final ReplicaRecoveryInfo NONE =
            new ReplicaRecoveryInfo(0, false, 0, new EntryId(0, 0), List.of(), "", 0, 0, List.of());

    public ReplicaRecoveryInfo withDoubt(String text) {
        return new ReplicaRecoveryInfo(clusterId, mayBeDamaged, term, last, voters, text, source, commit, outgoing);
    }

    /**
     * Returns whether the given members are too few for a majority in this replica's configuration. Returns false if
     * the replica's voters are unknown.
     */
    public boolean lacksMajority(List<Long> members) {
        return Stream.of(voters, outgoing)
                .anyMatch(half -> !half.isEmpty()
                        && half.stream().filter(members::contains).count() <= half.size() / 2);
    }

    public long highestTerm() {
        return Math.max(term, last.term());
    }
}
