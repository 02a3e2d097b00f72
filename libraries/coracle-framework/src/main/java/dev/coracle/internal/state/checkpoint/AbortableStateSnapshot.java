package dev.coracle.internal.state.checkpoint;

import dev.coracle.StateMachine;
import dev.coracle.node.storage.SnapshotAbortedException;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Wraps a point-in-time view of a state machine so that writing the view can be aborted. The view may use the state
 * machine's native handles, so any write must end before the state machine is closed.
 */
final class AbortableStateSnapshot implements StateMachine.PinnedState {
    private final StateMachine.PinnedState state;
    private volatile boolean revoked;

    /**
     * Whether the state has been closed. Guarded by {@code this}, which is also held while the state is being written.
     */
    private boolean closed;

    AbortableStateSnapshot(StateMachine.PinnedState state) {
        this.state = state;
    }

    @Override
    public synchronized void writeTo(OutputStream target) throws IOException {
        requireValid();
        try {
            state.writeTo(abortable(target));
        } catch (IOException | RuntimeException e) {
            requireValid(); // The state machine may have wrapped the abort.
            throw e;
        }
    }

    private OutputStream abortable(OutputStream target) {
        return new FilterOutputStream(target) {
            @Override
            public void write(int value) throws IOException {
                requireValid();
                out.write(value);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                requireValid();
                out.write(bytes, offset, length);
            }
        };
    }

    private void requireValid() throws IOException {
        if (revoked) {
            throw new SnapshotAbortedException();
        }
    }

    /** Aborts any write in progress, waits for it to end, and closes the state. */
    @Override
    public void close() {
        revoked = true;
        synchronized (this) {
            if (!closed) {
                closed = true;
                state.close();
            }
        }
    }
}
