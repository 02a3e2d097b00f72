package dev.coracle.node.transport;

import java.util.concurrent.TimeUnit;

/**
 * Waits for threads and servers to terminate during shutdown. An interrupt is preserved for the caller instead of being
 * thrown, so that the shutdown is not left half done.
 */
public final class TerminationWaiter {
    /** A blocking wait with a timeout, such as {@code awaitTermination}. */
    public interface Wait {
        /** Waits for at most the given time. */
        void await(long time, TimeUnit unit) throws InterruptedException;
    }

    private TerminationWaiter() {}

    /**
     * Runs a wait with a timeout of {@code millis}. If the thread is interrupted, this returns early with the interrupt
     * flag set.
     */
    public static void upTo(long millis, Wait wait) {
        try {
            wait.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
