package dev.coracle.internal.state;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * A permit that lets only one snapshot or verification pin the state at a time. The application's pinned states may
 * share a buffer or a copy-on-write flag, so they must not overlap. Thread-safe.
 */
public final class StatePinPermit {
    /** Whether the permit is held, which it is from before a state is pinned until after that state is closed. */
    private final AtomicBoolean held = new AtomicBoolean();

    /**
     * Whether the permit's holder is inside the application's pinning code. If that code hangs here, it would hang on
     * other members too.
     */
    private volatile boolean pinning;

    private volatile BooleanSupplier snapshotsDeferred = () -> false;
    private volatile boolean snapshotWaits;

    /**
     * Prevents snapshots from starting while the condition holds. Does nothing if a snapshot is already waiting for the
     * permit.
     */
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

    /** Records whether the permit's holder is currently pinning the state. */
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
