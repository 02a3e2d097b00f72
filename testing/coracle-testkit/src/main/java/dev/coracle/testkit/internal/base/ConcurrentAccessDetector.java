package dev.coracle.testkit.internal.base;

import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Detects concurrent use of a simulation by two threads. Sequential use is allowed, for example when a test and its
 * setup run on different threads. A {@link Coroutine} counts as the thread that resumed it.
 */
public final class ConcurrentAccessDetector {
    private final ReentrantLock inUse = new ReentrantLock();

    /**
     * The error message after concurrent use was detected, or null. It is never cleared, because the rejected thread
     * may have left a step half done, or may hold a lock that the other thread would wait for forever.
     */
    private volatile @Nullable String misuse;

    /**
     * Marks the simulation as in use by the calling thread. Pass the result to {@link #leave}.
     *
     * @return false if the calling thread was already using the simulation
     * @throws IllegalStateException if another thread is using the simulation
     */
    public boolean enter() {
        if (isInside()) {
            return false;
        }
        if (!inUse.tryLock()) {
            throw new IllegalStateException(noteMisuse());
        }
        return true;
    }

    /**
     * Marks the simulation as in use, like {@link #enter}. If another thread is using the simulation, makes that thread
     * fail and waits for it to leave, instead of throwing.
     */
    public boolean takeOver() {
        if (isInside()) {
            return false;
        }
        if (!inUse.tryLock()) {
            noteMisuse();
            inUse.lock();
        }
        return true;
    }

    public void leave(boolean entered) {
        if (entered) {
            inUse.unlock();
        }
    }

    /** Throws an {@link IllegalStateException} if concurrent use has ever been detected. */
    public void check() {
        String text = misuse;
        if (text != null) {
            throw new IllegalStateException(text);
        }
    }

    private boolean isInside() {
        return inUse.isHeldByCurrentThread() || Coroutine.current() != null;
    }

    private String noteMisuse() {
        String text = "the thread \"" + Thread.currentThread().getName() + "\" used the simulation while another thread"
                + " did, so it cannot go on; use it from one thread only, or test code that has threads of its own with"
                + " StoreExtension or RaftClusterExtension of coracle-junit";
        misuse = text;
        return text;
    }
}
