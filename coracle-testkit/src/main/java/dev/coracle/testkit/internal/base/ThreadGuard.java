package dev.coracle.testkit.internal.base;

import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Reports that two threads use a simulation at once. Threads may use it one after the other, as when a test runs on
 * another thread than its setup. A {@link Coroutine} counts as the thread that has resumed it.
 */
public final class ThreadGuard {
    private final ReentrantLock inUse = new ReentrantLock();

    /**
     * The error after two threads have met, or null. It stays for good: the refused thread may have left a step half
     * done, or may hold a lock for which the other thread would wait for ever.
     */
    private volatile @Nullable String misuse;

    /**
     * Lets the calling thread in. Pass the result to {@link #leave}.
     *
     * @return false if the thread was inside already
     * @throws IllegalStateException if another thread is inside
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

    /** Like {@link #enter}, but makes a thread that is inside fail, and waits until that thread has left. */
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

    /** Throws an {@link IllegalStateException} if two threads have ever met. */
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
