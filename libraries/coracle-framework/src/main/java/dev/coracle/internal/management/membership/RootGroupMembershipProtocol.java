package dev.coracle.internal.management.membership;

import dev.coracle.StartException;
import dev.coracle.internal.foundation.base.VoidResult;
import dev.coracle.internal.state.directory.ClusterIdentityFile;
import dev.coracle.internal.state.machine.MemberTable;
import dev.coracle.internal.state.machine.Membership;
import dev.coracle.node.StorageException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The parts of a root group's membership handling that differ between the native protocol and the raft-rs protocol:
 * bootstrapping the initial members, joining, learning addresses and detecting removal. A new instance is created each
 * time the member starts.
 */
public interface RootGroupMembershipProtocol extends MembershipProtocol {
    /**
     * Returns the membership that applies before the first log entry.
     *
     * @throws StartException if this protocol does not support this member's address
     */
    Membership initialMembership(ClusterIdentityFile file) throws StartException;

    /**
     * Returns whether this member must wait, before it may vote, for the other initial members to confirm that no
     * earlier node has used its ID.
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
     * Returns the given contents of the member's identity file, extended with any data from {@code table} that this
     * protocol cannot recover from its log and snapshots. The raft-rs protocol adds the IDs of removed members and the
     * next free ID. By default, nothing is added.
     */
    default ClusterIdentityFile remember(ClusterIdentityFile file, MemberTable table) {
        return file;
    }

    /**
     * Adopts member addresses from an operator or another node. Returns false if this protocol accepts addresses only
     * from the log.
     */
    default boolean learn(Map<Long, String> addresses) {
        return false;
    }
}
