package dev.coracle.node.internal.work;

import dev.coracle.node.StateMachine;
import dev.coracle.raft.SnapshotMetadata;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A point-in-time view of the state machine, together with the metadata of the snapshot that will be written from that
 * view. The view must be closed exactly once, by the thread for which {@link #claim} returns true.
 */
public final class CapturedSnapshotState {
    public final SnapshotMetadata metadata;
    public final StateMachine.PinnedSnapshot state;
    private final AtomicBoolean claimed = new AtomicBoolean();

    public CapturedSnapshotState(SnapshotMetadata metadata, StateMachine.PinnedSnapshot state) {
        this.metadata = metadata;
        this.state = state;
    }

    /**
     * Takes ownership of the captured state, and returns true for the first caller only. That caller must close
     * {@link #state}.
     */
    public boolean claim() {
        return claimed.compareAndSet(false, true);
    }

    /**
     * Closes {@link #state} unless another thread has taken it over with {@link #claim}. Used when the node stops
     * before the snapshot is written.
     */
    public void drop() {
        if (claim()) {
            state.close();
        }
    }
}
