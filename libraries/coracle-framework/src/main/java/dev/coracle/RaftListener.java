package dev.coracle;

import java.util.List;
import java.util.Optional;

/**
 * Receives notifications about a member's leadership, membership and shutdown. Register it with
 * {@link RaftBuilder#listener}. All methods are called sequentially on one dedicated thread, so a slow listener delays
 * only later notifications. Exceptions are logged, and notifications that have become outdated before delivery are
 * skipped.
 *
 * <p>Start leader-only work in {@link #onLeadershipGained}, and stop it in {@link #onLeadershipLost}. Another member
 * may become leader before this member learns of it. If the work must never run twice, pass the term to the external
 * resource as a fencing token, and have the resource reject lower terms.
 */
public interface RaftListener {
    /**
     * Called when this member has become the leader, and its state includes every command that earlier leaders
     * acknowledged.
     *
     * @param term the new term, which is greater than that of any earlier leader. For terms after a restore or
     *     recovery, see {@link StoppedMember#beginNewCluster}
     */
    default void onLeadershipGained(long term) {}

    /** Called when this member, which became the leader in the given term, has lost its leadership or has stopped. */
    default void onLeadershipLost(long term) {}

    /**
     * Called when this member learns of a different leader, or no longer knows a leader.
     *
     * @param leader the new leader, or an empty optional if none is known
     */
    default void onLeaderChanged(Optional<Member> leader) {}

    /**
     * Called when a member has been added, removed, promoted or demoted, or has changed its address.
     *
     * @param members the new membership, as returned by {@link Raft#members}
     */
    default void onMembersChanged(List<Member> members) {}

    /** Called when this member has stopped. This is the last notification. */
    default void onStopped(StopReason reason) {}
}
