package dev.coracle.internal.membership;

import dev.coracle.StartException;
import dev.coracle.internal.base.Done;
import dev.coracle.internal.directory.ClusterFile;
import dev.coracle.internal.state.MemberTable;
import dev.coracle.internal.state.Membership;
import dev.coracle.node.StorageException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The dialect-specific parts of membership that a host needs for its root group: the initial members, joining, learning
 * addresses and detecting removal. Each start creates one instance.
 */
public interface RootProtocol extends MembershipProtocol {
    /**
     * The membership before the first entry.
     *
     * @throws StartException if the dialect does not support this member's address
     */
    Membership initialMembership(ClusterFile file) throws StartException;

    /** Whether the other initial members must confirm that this member's id is new before it may vote. */
    boolean needsConfirmation(ClusterFile file);

    /**
     * Asks the cluster to add this member.
     *
     * @param addresses the addresses of other members
     * @return a future that completes when the leader acknowledges the join, or fails with a {@link StartException}
     */
    CompletableFuture<Done> join(ClusterFile file, List<String> addresses, long deadlineNanos) throws StorageException;

    /** Completes when a joiner is promoted, or has caught up and waits for other members to recover. */
    CompletableFuture<Done> promoted();

    /** Starts background tasks, once the node is running. */
    default void start() {}

    /** Called on the worker thread after this member's removal was applied. */
    void removalApplied();

    /** Returns the cluster file, extended by the state that this dialect's log does not store. */
    default ClusterFile remember(ClusterFile file, MemberTable table) {
        return file;
    }

    /** Accepts addresses from an operator or another node; returns false if only the log may supply them. */
    default boolean learn(Map<Long, String> addresses) {
        return false;
    }
}
