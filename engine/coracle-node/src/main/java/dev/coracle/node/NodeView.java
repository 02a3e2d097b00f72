package dev.coracle.node;

import dev.coracle.raft.ConfState;
import dev.coracle.raft.RoleName;

/**
 * A summary of a node's state that is cheap to read, for example for metrics. The node's event loop updates it after
 * each iteration.
 *
 * @param leader the id of the leader, or {@link dev.coracle.raft.RawNode#NONE}
 * @param term the current term, which is updated before the node sends any message in that term
 * @param applied the last index that the state machine has reported as applied
 * @param configuration the configuration in effect, which the state machine may not have seen yet
 */
public record NodeView(RoleName role, long leader, long term, long commit, long applied, ConfState configuration) {}
