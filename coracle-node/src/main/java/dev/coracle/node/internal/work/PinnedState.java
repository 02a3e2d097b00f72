package dev.coracle.node.internal.work;

import dev.coracle.node.StateMachine;
import dev.coracle.raft.SnapshotMetadata;
import java.util.concurrent.atomic.AtomicBoolean;

/** A pinned state on its way from the applier to the snapshot writer. Whoever {@link #claim}s it closes it. */
public final class PinnedState {
    public final SnapshotMetadata metadata;
    public final StateMachine.PinnedSnapshot state;
    private final AtomicBoolean claimed = new AtomicBoolean();

    public PinnedState(SnapshotMetadata metadata, StateMachine.PinnedSnapshot state) {
        this.metadata = metadata;
        this.state = state;
    }

    /** Tells, once, that the caller is the one to close it. */
    public boolean claim() {
        return claimed.compareAndSet(false, true);
    }

    /** Closes it unless somebody else does; for a node that stops on the way. */
    public void drop() {
        if (claim()) {
            state.close();
        }
    }
}
