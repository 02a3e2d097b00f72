package dev.coracle.internal.request;

import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The decisions of a leader that depend on the dialect: which ids it assigns, and what it refuses. */
public interface LeaderRules {

    /** Reserves an id for a new member, which no other one gets from this leader. */
    void reserveId(TaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply);

    /** The id for a node that asks for a ticket: a new one, unless the dialect knows the node again. */
    default void ticketId(TaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        reserveId(local, address, incarnation, deadlineNanos, reply);
    }

    /** Why a node cannot be added with an id and an address; null if it can. */
    @Nullable
    String additionFault(long id, String address, Membership members);

    /** Whether a joiner's vote waits until all voters keep up, and half of the voters cannot be removed at once. */
    boolean waitsForSilentVoters();

    /** Why a cluster of this dialect has no client sessions; null if it has. */
    default @Nullable String whyNoSessions() {
        return null;
    }

    /** Why members of this dialect have no incarnations; null if they have. */
    default @Nullable String whyNoIncarnations() {
        return null;
    }

    /** Tells whether a joiner stores no entries until its join request has ended, so that the leader cannot wait for it. */
    default CompletableFuture<Boolean> storesOnlyAfterJoining(TaskContext local, long joiner) {
        return CompletableFuture.completedFuture(false);
    }
}
