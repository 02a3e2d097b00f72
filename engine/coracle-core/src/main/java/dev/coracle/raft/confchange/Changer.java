package dev.coracle.raft.confchange;

import dev.coracle.raft.ConfChangeSingle;
import dev.coracle.raft.ConfChangeV2;
import dev.coracle.raft.InvalidConfChangeException;
import dev.coracle.raft.quorum.IdSet;
import dev.coracle.raft.tracker.Configuration;
import dev.coracle.raft.tracker.MemberChange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Computes the cluster configuration that results from a membership change (thesis §4). A simple change affects one
 * voter, and a change through joint consensus may affect any number. The methods do not modify their arguments.
 */
public final class Changer {
    private Changer() {}

    /**
     * The result of a configuration change.
     *
     * @param configuration the new configuration
     * @param changes the added and removed members, in order
     */
    public record Result(Configuration configuration, List<MemberChange> changes) {
        /** Creates a result with an unmodifiable copy of the changes. */
        public Result {
            changes = List.copyOf(changes);
        }
    }

    /**
     * Returns the result of applying a change to a configuration. Depending on the change, this enters joint consensus,
     * leaves joint consensus, or makes a simple change.
     */
    public static Result apply(Configuration configuration, ConfChangeV2 change) throws InvalidConfChangeException {
        if (change.leavesJoint()) {
            return leaveJoint(configuration);
        }
        if (change.entersJoint()) {
            return enterJoint(configuration, change.autoLeaves(), change.changes());
        }
        return simple(configuration, change.changes());
    }

    /**
     * Applies a simple change, which adds or removes at most one voter and any number of learners. Such a change needs
     * no joint consensus, because any majorities of the old and the new voters overlap (thesis §4.1).
     */
    public static Result simple(Configuration configuration, List<ConfChangeSingle> changes)
            throws InvalidConfChangeException {
        Draft draft = new Draft(configuration);
        require(!configuration.isJoint(), "can't apply simple config change in joint config");
        draft.change(changes);
        require(
                differences(configuration.voters(), draft.voters) <= 1,
                "more than one voter changed without entering joint config");
        return draft.finish();
    }

    /** Returns the number of IDs that are in exactly one of the two sets. */
    private static int differences(IdSet one, IdSet other) {
        return 2 * one.union(other).size() - one.size() - other.size();
    }

    /**
     * Enters a joint configuration (thesis §4.3). The current voters become the outgoing voters. The incoming voters
     * are the current voters with the given changes applied.
     *
     * @param autoLeave whether the leader should leave the joint configuration automatically
     */
    public static Result enterJoint(Configuration configuration, boolean autoLeave, List<ConfChangeSingle> changes)
            throws InvalidConfChangeException {
        Draft draft = new Draft(configuration);
        require(!configuration.isJoint(), "config is already joint");
        require(!configuration.voters().isEmpty(), "can't make a zero-voter config joint");
        draft.outgoing = configuration.voters();
        draft.change(changes);
        draft.autoLeave = autoLeave;
        return draft.finish();
    }

    /** Leaves a joint configuration. Only the incoming voters remain voters, and demoted voters become learners. */
    public static Result leaveJoint(Configuration configuration) throws InvalidConfChangeException {
        Draft draft = new Draft(configuration);
        require(configuration.isJoint(), "can't leave a non-joint config");
        draft.leave();
        return draft.finish();
    }

    private static void require(boolean condition, String text) throws InvalidConfChangeException {
        if (!condition) {
            throw new InvalidConfChangeException(text);
        }
    }

    /**
     * A mutable copy of a configuration, to which changes are applied. {@code members} contains every node whose
     * replication progress the leader tracks.
     */
    private static final class Draft {
        private IdSet voters;
        private IdSet outgoing;
        private boolean autoLeave;
        private IdSet learners;
        private IdSet learnersNext;
        private IdSet members;
        private final List<MemberChange> changes = new ArrayList<>();

        Draft(Configuration from) throws InvalidConfChangeException {
            voters = from.voters();
            outgoing = from.outgoing();
            autoLeave = from.autoLeave();
            learners = from.learners();
            learnersNext = from.learnersNext();
            members = from.members();
            checkInvariants();
        }

        void change(List<ConfChangeSingle> singles) throws InvalidConfChangeException {
            for (ConfChangeSingle single : singles) {
                // Skip a change with node ID 0, which is how an application cancels a change.
                if (single.nodeId() != 0) {
                    change(single);
                }
            }
            require(!voters.isEmpty(), "removed all voters");
        }

        private void change(ConfChangeSingle single) {
            long id = single.nodeId();
            switch (single.type()) {
                case ADD_NODE -> makeVoter(id);
                case ADD_LEARNER_NODE -> makeLearner(id);
                case REMOVE_NODE -> remove(id);
                case UPDATE_NODE -> {}
            }
        }

        private void makeVoter(long id) {
            leaveSets(id);
            voters = voters.with(id);
            addMember(id);
        }

        private void makeLearner(long id) {
            leaveSets(id);
            // A node cannot be both a voter and a learner, so an outgoing voter becomes a learner only when the joint
            // configuration is left.
            if (outgoing.contains(id)) {
                learnersNext = learnersNext.with(id);
            } else {
                learners = learners.with(id);
            }
            addMember(id);
        }

        private void remove(long id) {
            leaveSets(id);
            // Keep replicating to an outgoing voter, because it counts toward the quorum until the joint configuration
            // is left.
            if (!outgoing.contains(id)) {
                removeMember(id);
            }
        }

        void leave() {
            learners = learners.union(learnersNext);
            learnersNext = IdSet.EMPTY;
            IdSet left = outgoing;
            outgoing = IdSet.EMPTY;
            autoLeave = false;
            for (int i = 0; i < left.size(); i++) {
                long id = left.at(i);
                if (!voters.contains(id) && !learners.contains(id)) {
                    removeMember(id);
                }
            }
        }

        /**
         * Removes the node from the incoming voters, from the learners, and from the nodes that become learners after
         * joint consensus. If it is an outgoing voter, it remains one.
         */
        private void leaveSets(long id) {
            voters = voters.without(id);
            learners = learners.without(id);
            learnersNext = learnersNext.without(id);
        }

        private void addMember(long id) {
            if (!members.contains(id)) {
                members = members.with(id);
                changes.add(new MemberChange(id, true));
            }
        }

        private void removeMember(long id) {
            if (members.contains(id)) {
                members = members.without(id);
                changes.add(new MemberChange(id, false));
            }
        }

        Result finish() throws InvalidConfChangeException {
            checkInvariants();
            return new Result(new Configuration(voters, outgoing, autoLeave, learners, learnersNext), changes);
        }

        /** Checks the invariants that every configuration must satisfy, before and after a change. */
        private void checkInvariants() throws InvalidConfChangeException {
            IdSet all = voters.union(outgoing).union(learners).union(learnersNext);
            requireNone(all, id -> !members.contains(id), "no progress for %s");
            requireNone(learnersNext, id -> !outgoing.contains(id), "%s is in LearnersNext, but not Voters[1]");
            requireNone(learnersNext, learners::contains, "%s is in LearnersNext, but is already marked as learner");
            requireNone(learners, outgoing::contains, "%s is in Learners and Voters[1]");
            requireNone(learners, voters::contains, "%s is in Learners and Voters[0]");
            require(!autoLeave || !outgoing.isEmpty(), "AutoLeave must be false when not joint");
        }

        private static void requireNone(IdSet ids, LongPredicate isWrong, String format)
                throws InvalidConfChangeException {
            for (int i = 0; i < ids.size(); i++) {
                if (isWrong.test(ids.at(i))) {
                    throw new InvalidConfChangeException(format.replace("%s", Long.toUnsignedString(ids.at(i))));
                }
            }
        }
    }
}
