package dev.coracle.internal.membership;

import dev.coracle.StartException;
import dev.coracle.internal.base.VoidResult;
import dev.coracle.internal.directory.ClusterIdentityFile;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.StorageException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The membership handling of a process's root group, in so far as it differs between the native and the raft-rs
 * protocol. It covers bootstrapping the initial members, joining, learning addresses and detecting removal. One
 * instance is created for each start.
 */
public interface RootMembershipProtocol extends MembershipProtocol {
    /**
     * Returns the membership that applies before the first log entry.
     *
     * @throws StartException if the dialect does not support this member's address
     */
    Membership initialMembership(ClusterIdentityFile file) throws StartException;

    /**
     * Returns whether this member must wait for a confirmation before it may vote. The confirmation comes from the
     * cluster's other initial members, and states that no earlier node has used this member's ID.
     */
    boolean needsConfirmation(ClusterIdentityFile file);

    /**
     * Asks the cluster to add this member.
     *
     * @param addresses the addresses of other members
     * @return a future that completes when the leader acknowledges the join, or fails with a {@link StartException}
     */
    CompletableFuture<VoidResult> join(ClusterIdentityFile file, List<String> addresses, long deadlineNanos)
            throws StorageException;

    /**
     * Returns a future that completes when this member, after joining as a learner, has been promoted to voter. The
     * future also completes if this member has caught up, but cannot be promoted until other members recover.
     */
    CompletableFuture<VoidResult> promoted();

    /** Starts background tasks, once the node is running. */
    default void start() {}

    /** Called on the worker thread after this member's removal was applied. */
    void removalApplied();

    /**
     * Returns a copy of the cluster file with any membership data added that this protocol does not store in the Raft
     * log.
     */
    default ClusterIdentityFile remember(ClusterIdentityFile file, MemberTable table) {
        return file;
    }

    /**
     * Adopts member addresses from an operator or another node. Returns false if this dialect accepts addresses only
     * from the log.
     */
    default boolean learn(Map<Long, String> addresses) {
        return false;
    }
}
