package dev.coracle.raft.tracker;

import dev.coracle.raft.ConfState;
import dev.coracle.raft.quorum.AckedIndexes;
import dev.coracle.raft.quorum.Groups;
import dev.coracle.raft.quorum.IdSet;
import dev.coracle.raft.quorum.Joint;
import dev.coracle.raft.quorum.VoteResult;
import dev.coracle.raft.quorum.Votes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The immutable membership of a cluster, as known to one server (thesis §4). {@code Changer} creates new
 * configurations, and enforces these invariants:
 *
 * <ul>
 *   <li>A learner is neither an incoming nor an outgoing voter.
 *   <li>Each node in {@code learnersNext} is an outgoing voter, and is not yet a learner.
 *   <li>In a non-joint configuration, {@code outgoing} and {@code learnersNext} are empty, and {@code autoLeave} is
 *       false.
 * </ul>
 */
public final class Configuration {
    /** The configuration without members. */
    public static final Configuration EMPTY =
            new Configuration(IdSet.EMPTY, IdSet.EMPTY, false, IdSet.EMPTY, IdSet.EMPTY);

    private final IdSet voters;
    private final IdSet outgoing;
    private final boolean autoLeave;
    private final IdSet learners;
    private final IdSet learnersNext;
    private final IdSet allVoters;
    private final IdSet members;

    /**
     * Creates a configuration from the given sets, without validating them.
     *
     * @param voters the voters, or the incoming voters of a joint configuration
     * @param outgoing the outgoing voters of a joint configuration, or an empty set
     * @param autoLeave whether the leader leaves the joint configuration automatically
     * @param learners the non-voting members
     * @param learnersNext the outgoing voters that become learners when the joint configuration is left
     */
    public Configuration(IdSet voters, IdSet outgoing, boolean autoLeave, IdSet learners, IdSet learnersNext) {
        this.voters = voters;
        this.outgoing = outgoing;
        this.autoLeave = autoLeave;
        this.learners = learners;
        this.learnersNext = learnersNext;
        this.allVoters = voters.union(outgoing);
        this.members = allVoters.union(learners).union(learnersNext);
    }

    /** Returns the voters. In a joint configuration, these are the incoming voters. */
    public IdSet voters() {
        return voters;
    }

    /**
     * Returns the outgoing (old) voters of a joint configuration, or an empty set if this configuration is not joint.
     */
    public IdSet outgoing() {
        return outgoing;
    }

    /** Returns true if the leader leaves this joint configuration automatically. */
    public boolean autoLeave() {
        return autoLeave;
    }

    /** Returns the learners, which replicate the log but do not count toward a quorum. */
    public IdSet learners() {
        return learners;
    }

    /** Returns the outgoing voters that become learners when the joint configuration is left. */
    public IdSet learnersNext() {
        return learnersNext;
    }

    /** Returns all voters, including the outgoing voters of a joint configuration. */
    public IdSet allVoters() {
        return allVoters;
    }

    /** Returns all voters and learners, to which a leader replicates its log. */
    public IdSet members() {
        return members;
    }

    /**
     * Returns true if this is a joint configuration, in which decisions need majorities of both the old and the new
     * voters.
     */
    public boolean isJoint() {
        return !outgoing.isEmpty();
    }

    /** Returns true if the node is a voter, including an outgoing voter of a joint configuration. */
    public boolean isVoter(long id) {
        return allVoters.contains(id);
    }

    /**
     * Returns true if the node is currently a learner. Returns false for a voter that becomes a learner only when the
     * joint configuration is left.
     */
    public boolean isLearner(long id) {
        return learners.contains(id);
    }

    /** Checks whether the node is a voter or a learner. */
    public boolean isMember(long id) {
        return members.contains(id);
    }

    /** Checks whether the configuration has exactly one voter, which need not be this server. */
    public boolean isSingleton() {
        return voters.size() == 1 && outgoing.isEmpty();
    }

    /**
     * Returns the highest log index that a quorum of this configuration has acknowledged; see
     * {@link Joint#committedIndex}.
     */
    public long committedIndex(AckedIndexes acked) {
        return Joint.committedIndex(voters, outgoing, acked);
    }

    /**
     * Returns the highest log index that is committed under the group commit rule, which requires copies on a quorum
     * and in two commit groups, such as data centers.
     */
    public long committedIndex(AckedIndexes acked, Groups groups) {
        return Joint.committedIndex(voters, outgoing, acked, groups);
    }

    /**
     * Checks whether the voters span at least two commit groups, such as data centers. In a joint configuration, the
     * incoming and the outgoing voters must each do so.
     */
    public boolean spansGroups(Groups groups) {
        return Joint.spansGroups(voters, outgoing, groups);
    }

    /** Returns the current result of an election under this configuration; see {@link Joint#voteResult}. */
    public VoteResult voteResult(Votes votes) {
        return Joint.voteResult(voters, outgoing, votes);
    }

    /** Converts this configuration to the form that is stored in snapshots. */
    public ConfState toConfState() {
        return new ConfState(voters.toList(), learners.toList(), outgoing.toList(), learnersNext.toList(), autoLeave);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Configuration that
                && voters.equals(that.voters)
                && outgoing.equals(that.outgoing)
                && autoLeave == that.autoLeave
                && learners.equals(that.learners)
                && learnersNext.equals(that.learnersNext);
    }

    @Override
    public int hashCode() {
        return Objects.hash(voters, outgoing, autoLeave, learners, learnersNext);
    }

    /**
     * Returns this configuration in etcd's format, such as
     * {@code voters=(1 2)&&(3) learners=(4) learners_next=(3) autoleave}.
     */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        text.append("voters=(").append(voters).append(')');
        if (isJoint()) {
            text.append("&&(").append(outgoing).append(')');
        }
        if (!learners.isEmpty()) {
            text.append(" learners=(").append(learners).append(')');
        }
        if (!learnersNext.isEmpty()) {
            text.append(" learners_next=(").append(learnersNext).append(')');
        }
        return text.append(autoLeave ? " autoleave" : "").toString();
    }
}
