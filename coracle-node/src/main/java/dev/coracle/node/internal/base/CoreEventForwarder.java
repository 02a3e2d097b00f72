package dev.coracle.node.internal.base;

import dev.coracle.raft.ConfState;
import dev.coracle.raft.RaftObserver;
import dev.coracle.raft.RoleName;

/**
 * Passes the core's events on, except that of a new leader: the loop tells that one itself once {@link RaftNode#view} shows it,
 * so that nobody who hears of a leader finds another one there.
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
