package dev.coracle.node.internal.work;

import dev.coracle.node.StateMachine;
import dev.coracle.raft.SnapshotMetadata;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A state that the applier has pinned for the snapshot writer. The thread that succeeds in {@link #claim} must close
 * it.
 */
public final class PinnedState {
    public final SnapshotMetadata metadata;
    public final StateMachine.PinnedSnapshot state;
    private final AtomicBoolean claimed = new AtomicBoolean();

    public PinnedState(SnapshotMetadata metadata, StateMachine.PinnedSnapshot state) {
        this.metadata = metadata;
        this.state = state;
    }

    /** Returns true to the first caller only, who must then close the pinned state. */
    public boolean claim() {
        return claimed.compareAndSet(false, true);
    }

    /**
     * Closes the pinned state unless another thread has claimed it. Used when the node stops before the snapshot is
     * written.
     */
    public void drop() {
        if (claim()) {
            state.close();
        }
    }
}
