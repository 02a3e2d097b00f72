package dev.coracle;

import java.util.List;
import java.util.Optional;

/**
 * Hears what happens to a member. Registered by {@link RaftBuilder#listener}. All methods are called by one thread of the
 * member's own, one after the other, so a slow one delays the next ones and nothing else; what it throws is logged. News that
 * are outdated when their turn comes are left out.
 *
 * <p>What must run on the leader alone begins in {@link #onLeadershipGained} and ends in {@link #onLeadershipLost}. For a
 * moment another member may lead already while this one has not heard of that: work that must not be done twice passes the
 * term along, and its receiver refuses what comes with a lower term than it has seen.
 */
public interface RaftListener {
    /**
     * This member leads, and its state has everything that was acknowledged by the leaders before.
     *
     * @param term greater than that of all leaders before, on any member; across a restore or recovery as far as
     *     {@link StoppedMember#beginNewCluster} says
     */
    default void onLeadershipGained(long term) {}

    /** This member, which had gained leadership in {@code term}, leads no more, or has stopped. */
    default void onLeadershipLost(long term) {}

    /** Another member leads, as far as this one knows, or none is known to. */
    default void onLeaderChanged(Optional<Member> leader) {}

    /**
     * A member was added or removed, votes from now on or no more, or has another address; {@code members} is what {@link
     * Raft#members} returns.
     */
    default void onMembersChanged(List<Member> members) {}

    /** This member is down. Nothing follows. */
    default void onStopped(StopReason reason) {}
}
