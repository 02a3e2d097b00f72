package dev.coracle.internal.state;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Lets snapshots and verifications take turns. The application has at most one pinned state, since its pins may share a
 * buffer or a copy-on-write flag. Thread-safe.
 */
public final class PinPermit {
    /** Invariant: set from before a state is pinned until after it is closed. */
    private final AtomicBoolean held = new AtomicBoolean();

    /** Whether the holder waits for application code that would hang other members too, if it hangs here. */
    private volatile boolean pinning;

    private volatile BooleanSupplier snapshotsDeferred = () -> false;
    private volatile boolean snapshotWaits;

    /** Keeps snapshots from beginning while the condition holds. Does nothing if one is already waiting for its turn. */
    public void deferSnapshotsWhile(BooleanSupplier condition) {
        if (!snapshotWaits) {
            snapshotsDeferred = condition;
        }
    }

    boolean tryAcquireForSnapshot() {
        boolean acquired = !snapshotsDeferred.getAsBoolean() && tryAcquire();
        snapshotWaits = !acquired;
        return acquired;
    }

    public boolean tryAcquire() {
        return held.compareAndSet(false, true);
    }

    public boolean isHeld() {
        return held.get();
    }

    /** Called by the holder before and after it pins a state. */
    public void setPinning(boolean value) {
        pinning = value;
    }

    public boolean isPinning() {
        return pinning;
    }

    public void release() {
        pinning = false;
        held.set(false);
    }
}
