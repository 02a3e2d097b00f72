package dev.coracle.internal.membership;

import dev.coracle.node.NodeConfig;
import java.util.List;

/** The dialect-specific parts of membership that a group needs: the settings of its node, and reactions to its events. */
public interface MembershipProtocol {
    /** Applies this dialect's settings for the core and the node. */
    void configure(NodeConfig.Builder config);

    /** The reason why this member's promotion is pending, if it is. */
    List<String> warnings();

    /** Whether this member is not ready because it has joined as a voter, and has no vote yet. */
    default boolean lacksVote() {
        return false;
    }

    /** Called on the worker thread with each new leader, which the node's view may not show yet. */
    default void leaderChanged(long leader) {}

    /** Called on the applier thread after a membership change. */
    default void membershipChanged() {}

    /** Asks the leader to record this member's address if it differs from the log. Called on the worker thread. */
    default void announce() {}
}
