package dev.coracle.node.internal.base;

import dev.coracle.raft.ConfState;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RoleName;

/**
 * Forwards all of the Raft core's events to an observer, except {@code onLeader}. The event loop reports leader changes
 * itself, after it has updated {@code RaftNode.view()}. An observer that reads that view therefore always sees the new
 * leader.
 */
public record CoreEventForwarder(RaftObserver observer) implements RaftObserver {
    @Override
    public void onRole(RoleName role, long term) {
        observer.onRole(role, term);
    }

    @Override
    public void onCommit(long index) {
        observer.onCommit(index);
    }

    @Override
    public void onConfiguration(ConfState configuration) {
        observer.onConfiguration(configuration);
    }

    @Override
    public void onSnapshotRestored(long index, long term) {
        observer.onSnapshotRestored(index, term);
    }
}
