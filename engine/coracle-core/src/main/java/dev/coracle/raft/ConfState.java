package dev.coracle.raft;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A cluster's membership, as stored in snapshots (thesis §4). If {@code votersOutgoing} is not empty, the configuration
 * is joint, and decisions need a majority of both voter sets.
 *
 * @param voters the voters, or the incoming voters of a joint configuration
 * @param learners the non-voting members, which only replicate the log
 * @param votersOutgoing the voters of the old configuration, while the configuration is joint
 * @param learnersNext the outgoing voters that become learners when the joint configuration is left
 * @param autoLeave whether the leader leaves the joint configuration automatically
 */
public record ConfState(
        List<Long> voters, List<Long> learners, List<Long> votersOutgoing, List<Long> learnersNext, boolean autoLeave) {
    /** The configuration without members, which a server has until it is bootstrapped or receives a snapshot. */
    public static final ConfState EMPTY = new ConfState(List.of(), List.of(), List.of(), List.of(), false);

    /** Creates a configuration with unmodifiable copies of the lists. */
    public ConfState {
        voters = List.copyOf(voters);
        learners = List.copyOf(learners);
        votersOutgoing = List.copyOf(votersOutgoing);
        learnersNext = List.copyOf(learnersNext);
    }

    /** Returns a non-joint configuration with the given voters and no learners. */
    public static ConfState ofVoters(Long... ids) {
        return new ConfState(List.of(ids), List.of(), List.of(), List.of(), false);
    }

    /** Returns true if this is a joint configuration, which has both incoming and outgoing voters. */
    public boolean isJoint() {
        return !votersOutgoing.isEmpty();
    }

    /** Returns true if the given node is a voter or learner in this configuration. */
    public boolean contains(long id) {
        return voters.contains(id) || learners.contains(id) || votersOutgoing.contains(id) || learnersNext.contains(id);
    }

    /** Returns true if the other configuration equals this one, ignoring the order of the IDs. */
    public boolean isEquivalentTo(ConfState other) {
        return sorted(voters).equals(sorted(other.voters))
                && sorted(learners).equals(sorted(other.learners))
                && sorted(votersOutgoing).equals(sorted(other.votersOutgoing))
                && sorted(learnersNext).equals(sorted(other.learnersNext))
                && autoLeave == other.autoLeave;
    }

    private static List<Long> sorted(List<Long> ids) {
        List<Long> copy = new ArrayList<>(ids);
        copy.sort(Long::compareUnsigned);
        return Collections.unmodifiableList(copy);
    }
}
