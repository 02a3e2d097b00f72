package dev.coracle.node;

import dev.coracle.raft.Entry;

/**
 * Makes a node without a snapshot take one as early as it can, so that every restart and every new node begins with
 * {@link StateMachine#restore}. A state that outlives its process, such as a file, needs this. Otherwise a restart would
 * replay the log into a state that already contains it.
 *
 * <ul>
 *   <li>A {@linkplain #isFounder founder} takes the snapshot before its first command.
 *   <li>Any other node does not know the cluster's initial state. It normally receives the leader's snapshot. If it
 *       receives the log instead, it takes the snapshot after its first command.
 * </ul>
 *
 * <p>Later commands and configuration changes wait until that snapshot is durable. If the snapshot fails, they proceed
 * unless it {@linkplain #isRequired is required}. The node retries with exponential backoff, and before each further
 * configuration change.
 *
 * <p>All methods are called on the node's event loop and must return quickly.
 */
public interface FirstSnapshotPolicy {
    /** Returns whether a normal entry may change the application's state. */
    boolean isCommand(Entry entry);

    /** Returns whether this node's own state is the cluster's initial state. This is false for a node that has joined. */
    boolean isFounder();

    /** Returns whether the state as of the last applied entry must not be saved. The next entry then does not wait. */
    boolean isPostponed();

    /** Returns whether the snapshot should not be taken until an entry waits for it. The default returns false. */
    default boolean isDeferred() {
        return false;
    }

    /** Returns whether entries keep waiting after the snapshot has failed. The default returns false. */
    default boolean isRequired() {
        return false;
    }

    /**
     * Returns whether the node replays the entries that were committed before its start, and takes the snapshot only
     * then. This suits a log that was used without this policy, because the state at the start may not be the initial
     * one.
     */
    boolean replaysFirst();
}
