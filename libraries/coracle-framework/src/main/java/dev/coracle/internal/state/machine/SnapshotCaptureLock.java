package dev.coracle.internal.state.machine;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * A lock that allows only one point-in-time view (pinned state) of the state machine to exist at a time, whether for a
 * snapshot or for a verification. Two views must not overlap, because the application may use one buffer or
 * copy-on-write flag for all of them. Thread-safe.
 */
public final class SnapshotCaptureLock {
    /**
     * Whether the lock is held. It is acquired before the state machine's state is captured, and released after the
     * captured state is closed.
     */
    private final AtomicBoolean held = new AtomicBoolean();

    /**
     * Whether the application is currently capturing its state for a snapshot. Other members query this flag, so that
     * they can avoid running the same code if it hangs here.
     */
    private volatile boolean pinning;

    private volatile BooleanSupplier snapshotsDeferred = () -> false;
    private volatile boolean snapshotWaits;

    /**
     * Postpones new snapshots for as long as {@code condition} is true. To avoid postponing a snapshot indefinitely,
     * this call is ignored if one is already waiting to start.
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

    /** Records whether the application's code that captures the state is currently running. */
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
