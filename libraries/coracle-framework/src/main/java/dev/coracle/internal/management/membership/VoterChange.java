package dev.coracle.internal.management.membership;

import dev.coracle.internal.foundation.base.MemberIds;
import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfState;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;

/**
 * The effect of a membership change on the voters.
 *
 * @param before the configuration before the change
 * @param voters the voters after the change, ascending
 */
record VoterChange(ConfState before, List<Long> voters) {
    static VoterChange of(ConfState before, List<ConfChangeSingle> changes) {
        SortedSet<Long> voters = MemberIds.sorted(before.voters());
        for (ConfChangeSingle change : changes) {
            switch (change.type()) {
                case ADD_NODE -> voters.add(change.nodeId());
                case ADD_LEARNER_NODE, REMOVE_NODE -> voters.remove(change.nodeId());
                case UPDATE_NODE -> {}
            }
        }
        return new VoterChange(before, List.copyOf(voters));
    }

    /** Returns the nodes that become voters, both promoted learners and new members. */
    List<Long> gaining() {
        return without(voters, before.voters());
    }

    /** Returns the learners that become voters. */
    List<Long> promoted() {
        return voters.stream().filter(before.learners()::contains).toList();
    }

    /** Returns the new voters that are not members yet, and therefore have no log entries. */
    List<Long> newcomers() {
        return voters.stream().filter(id -> !before.contains(id)).toList();
    }

    /** Returns the voters that are demoted or removed. */
    List<Long> losing() {
        return without(before.voters(), voters);
    }

    /** Returns whether the given IDs include a majority of the new voters. */
    boolean hasMajority(Collection<Long> ids) {
        return voters.stream().filter(ids::contains).count() > voters.size() / 2;
    }

    /**
     * Returns whether every majority of the new voters is also a majority of the old voters, as when one of an odd
     * number of voters is removed.
     */
    boolean keepsOldMajority() {
        return voters.size() / 2 - gaining().size() >= before.voters().size() / 2;
    }

    /** Returns the elements of {@code ids} that are not in {@code others}. */
    static List<Long> without(List<Long> ids, Collection<Long> others) {
        return ids.stream().filter(id -> !others.contains(id)).toList();
    }
}
