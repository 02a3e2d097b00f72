package dev.coracle.internal.requests.retry;

import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The leader's rules for membership changes, such as which member IDs it assigns and which requests it refuses. The
 * rules differ between Coracle's native protocol and the raft-rs protocol.
 */
public interface MembershipChangePolicy {
    /** Reserves a member ID for a new member, so that this leader never assigns the same ID to another node. */
    void reserveId(LeaderTaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply);

    /**
     * Chooses the member ID for a node that asks to join. By default, a new ID is reserved. An implementation may
     * instead return the ID of an existing member at the same address.
     */
    default void ticketId(
            LeaderTaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        reserveId(local, address, incarnation, deadlineNanos, reply);
    }

    /** Returns the reason why a node cannot be added with this ID and address, or null if it can be added. */
    @Nullable
    String additionRefusal(long id, String address, Membership members);

    /**
     * Returns whether the leader applies two precautions against unresponsive voters. First, it delays the promotion of
     * a joining node until all voters are up to date. Second, it refuses to remove half of the voters in one change.
     */
    boolean waitsForSilentVoters();

    /**
     * Checks whether a joining node may remove the existing member whose address it has taken over. The future
     * completes with the reason for a refusal, or with an empty string if the removal is allowed.
     */
    default CompletableFuture<String> lossRefusal(long id, long deadlineNanos) {
        return CompletableFuture.completedFuture("");
    }

    /** Returns whether an operator has suspended the automatic removal of lost members. */
    default boolean suspendsAutomaticRemoval() {
        return false;
    }

    /** Checks whether other groups prevent the automatic removal of a member that is not in {@code responding}. The future completes with the reason, or with an empty string. */
    default CompletableFuture<String> automaticRemovalObstacle(List<Long> responding) {
        return CompletableFuture.completedFuture("");
    }

    /** Called after a new node has joined as the replacement for an existing member. */
    default void onReplaced(long joiner, long replaced) {}

    /**
     * Returns the ID of a voter that must step down to learner when a learner is promoted, or 0 if there is no such
     * voter. The demotion and the promotion are made in one configuration change.
     */
    default long yieldingVoter(LeaderTaskContext local, ConfState current) {
        return 0;
    }

    /** Returns whether the members' addresses are stored in the log. */
    default boolean recordsAddresses() {
        return true;
    }

    /**
     * Returns whether this group's voters have other duties, such as hosting the replicas of other groups. If so, a
     * voter must be demoted, and must {@linkplain #awaitRelease hand over} those duties, before it is removed.
     */
    default boolean releasesVoters() {
        return false;
    }

    /**
     * Checks whether the voters in {@code ids} can hand their duties outside this group, such as hosting replicas, over
     * to {@code remainingVoters}. Returns the reason if they cannot, and null if they can.
     */
    default @Nullable String releaseRefusal(List<Long> ids, List<Long> remainingVoters) {
        return null;
    }

    /**
     * Asks other members whether anything prevents the voters in {@code ids} from giving up their duties outside this
     * group, such as hosting replicas. This complements {@link #releaseRefusal}, which uses only local information.
     * Does not block.
     */
    default void checkRelease(List<Long> ids, List<Long> remainingVoters, long deadlineNanos, Reply<VoidResult> reply) {
        reply.done(VoidResult.DONE);
    }

    /**
     * Completes {@code reply} once the given non-voting members have handed over their duties outside this group, such
     * as hosting replicas. They may then stop. Does not block.
     */
    default void awaitRelease(LeaderTaskContext local, List<Long> ids, long deadlineNanos, Reply<VoidResult> reply) {
        reply.done(VoidResult.DONE);
    }

    /**
     * Returns the reason why the cluster's wire protocol does not support client sessions, or null if it supports them.
     */
    default @Nullable String whyNoSessions() {
        return null;
    }

    /**
     * Returns the reason why the cluster's wire protocol does not support incarnations (the IDs of data directories),
     * or null if it supports them.
     */
    default @Nullable String whyNoIncarnations() {
        return null;
    }

    /**
     * Checks whether a joining node starts to store log entries only after its join request has completed. The leader
     * must not wait for such a node to catch up, because that wait would never end.
     */
    default CompletableFuture<Boolean> storesOnlyAfterJoining(LeaderTaskContext local, long joiner) {
        return CompletableFuture.completedFuture(false);
    }
}
