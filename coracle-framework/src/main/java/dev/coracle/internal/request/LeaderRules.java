package dev.coracle.internal.request;

import dev.coracle.internal.base.Done;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.Reply;
import dev.coracle.raft.ConfState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The leader's dialect-specific decisions: which ids it assigns, and which requests it refuses. */
public interface LeaderRules {
    /** Reserves an id for a new member. This leader gives it to no other node. */
    void reserveId(TaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply);

    /** Chooses the id for a ticket: a new one, unless the dialect recognizes the node. */
    default void ticketId(TaskContext local, String address, long incarnation, long deadlineNanos, Reply<Long> reply) {
        reserveId(local, address, incarnation, deadlineNanos, reply);
    }

    /** The reason why a node cannot be added with this id and address, or null if it can. */
    @Nullable
    String additionRefusal(long id, String address, Membership members);

    /** Whether promoting a joiner waits until all voters keep up, and removing half the voters at once is refused. */
    boolean waitsForSilentVoters();

    /** Completes with the reason why a joiner may not remove the member whose address it has, or with the empty string. */
    default CompletableFuture<String> lossRefusal(long id, long deadlineNanos) {
        return CompletableFuture.completedFuture("");
    }

    /** Called when a joiner that was told to replace a member has been added. */
    default void onReplaced(long joiner, long replaced) {}

    /** The voter that loses its vote in the change that promotes a learner; 0 for none. */
    default long yieldingVoter(TaskContext local, ConfState current) {
        return 0;
    }

    /** Whether the log holds the members' addresses. */
    default boolean recordsAddresses() {
        return true;
    }

    /** Whether voters have duties beyond this group, so that each is demoted and {@linkplain #awaitRelease released} before its removal. */
    default boolean releasesVoters() {
        return false;
    }

    /** The reason why these voters could not be released while only some others vote, or null if they could. */
    default @Nullable String releaseRefusal(List<Long> ids, List<Long> remainingVoters) {
        return null;
    }

    /** Like {@link #releaseRefusal}, for the reasons that only other members know. Does not block. */
    default void checkRelease(List<Long> ids, List<Long> remainingVoters, long deadlineNanos, Reply<Done> reply) {
        reply.done(Done.DONE);
    }

    /** Replies once nothing depends on these members, which do not vote, so that they may stop. Does not block. */
    default void awaitRelease(TaskContext local, List<Long> ids, long deadlineNanos, Reply<Done> reply) {
        reply.done(Done.DONE);
    }

    /** The reason why this dialect does not support client sessions, or null if it does. */
    default @Nullable String whyNoSessions() {
        return null;
    }

    /** The reason why this dialect does not support incarnations, or null if it does. */
    default @Nullable String whyNoIncarnations() {
        return null;
    }

    /** Whether a joiner stores no entries until its join request completes, so the leader must not wait for it. */
    default CompletableFuture<Boolean> storesOnlyAfterJoining(TaskContext local, long joiner) {
        return CompletableFuture.completedFuture(false);
    }
}
