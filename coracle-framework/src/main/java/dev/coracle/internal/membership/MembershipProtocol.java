package dev.coracle.internal.membership;

import dev.coracle.StartException;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.StorageException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * How a member finds its place among the others, beside the consensus that all dialects share: with which members its log
 * begins, how it joins, how addresses become known, and when it believes that it was removed. One object a start.
 */
public interface MembershipProtocol {
    /**
     * The members before the first entry.
     *
     * @throws StartException if this member could not take part at its address
     */
    Membership firstMembership(ClusterFile file) throws StartException;

    /** Tells whether the other first members must confirm that this member's id is new before it may vote. */
    boolean needsConfirmation(ClusterFile file);

    /** Sets what the core and the node do differently in this dialect. */
    void configure(NodeConfig.Builder config, ClusterFile file);

    /**
     * Has the cluster add this member.
     *
     * @param addresses where other members listen
     * @return done when the leader says that it is added; a {@link StartException} if it is not
     */
    CompletableFuture<Done> join(ClusterFile file, List<String> addresses, long deadlineNanos) throws StorageException;

    /** Done when a member that has joined votes, or has caught up and waits for other members to recover. */
    CompletableFuture<Done> promoted();

    /** What this member waits for, if it has joined to vote and does not vote yet. */
    List<String> warnings();

    /** Begins what this member does all the time, now that its node runs. */
    default void start() {}

    /** Takes notice of a new leader. The worker's. */
    default void leaderChanged() {}

    /** Takes notice of a change that was applied. The applier's. */
    default void membershipChanged() {}

    /** Has the leader record where this member listens, if the log says something else. The worker's. */
    default void announce() {}

    /** Takes notice of the log's word that this member was removed. The worker's. */
    void removalApplied();

    /** The cluster file with what this dialect's log does not keep. */
    default ClusterFile remember(ClusterFile file, MemberTable table) {
        return file;
    }

    /** Takes an operator's or another node's word for where members listen; false where only the log counts. */
    default boolean learn(Map<Long, String> addresses) {
        return false;
    }
}
