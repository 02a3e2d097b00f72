package dev.coracle.internal.management.membership;

import dev.coracle.node.NodeConfig;
import java.util.List;

/**
 * The parts of a group's membership handling that differ between Coracle's native protocol and the raft-rs protocol.
 * These are the Raft node's settings, and the reactions to membership events.
 */
public interface MembershipProtocol {
    /** Applies the Raft node settings that this protocol requires. */
    void configure(NodeConfig.Builder config);

    /** Returns the number of entries with which each initial member begins its log, one for each such member. */
    default int bootstrapEntries() {
        return 0;
    }

    /** Returns whether this member has bootstrapped the group, alone or with others, rather than joined it. */
    boolean isFounder();

    /** Returns a warning that explains why this member's promotion is pending, or an empty list if none is pending. */
    List<String> warnings();

    /**
     * Returns whether this member is a learner that awaits promotion to voter. Such a member reports that it is not
     * ready.
     */
    default boolean lacksVote() {
        return false;
    }

    /** Called on the worker thread when the leader changes. The node's view may not show the new leader yet. */
    default void leaderChanged(long leader) {}

    /** Called on the worker thread when the application begins to run, after it was starting or stopping. */
    default void applicationStarted() {}

    /** Called on the state machine's thread after a membership change. */
    default void membershipChanged() {}

    /**
     * Asks the leader to record this member's current address, if the Raft log has a different address for this member.
     * Called on the worker thread.
     */
    default void announce() {}
}
