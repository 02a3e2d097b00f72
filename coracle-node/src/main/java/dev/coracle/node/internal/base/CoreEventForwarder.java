package dev.coracle.node.internal.base;

import dev.coracle.raft.ConfState;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RoleName;

/**
 * Forwards the Raft core's events to an observer, except {@code onLeader}. The event loop reports a new leader itself
 * after it has updated {@code RaftNode.view()}, so that the observer never finds an older leader in that view.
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
