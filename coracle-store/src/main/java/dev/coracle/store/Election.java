package dev.coracle.store;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A {@link FencedLock} whose holder publishes a value, such as its address. It is independent of which member leads the
 * cluster.
 */
public interface Election {
    /** Work that one process does at a time. */
    @FunctionalInterface
    interface Task {
        /** Does the work, and ends soon after an interrupt. */
        void run(Hold hold) throws InterruptedException;
    }

    /** Waits until this process leads. Closing the hold resigns. */
    Hold campaign(String value) throws InterruptedException;

    /** Waits up to a time, like {@link FencedLock#tryAcquire}. */
    Optional<Hold> tryCampaign(String value, Duration timeout) throws InterruptedException;

    /**
     * Like {@link #campaign}, with a future like that of {@link FencedLock#acquireAsync}.
     *
     * @throws UnsupportedOperationException by default; never in Coracle's own stores
     */
    default CompletableFuture<Hold> campaignAsync(String value) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement campaignAsync");
    }

    /**
     * Like {@link #tryCampaign}, with a future like that of {@link FencedLock#acquireAsync}.
     *
     * @throws UnsupportedOperationException by default; never in Coracle's own stores
     */
    default CompletableFuture<Optional<Hold>> tryCampaignAsync(String value, Duration timeout) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement tryCampaignAsync");
    }

    /**
     * Waits until this process leads, and runs a task on the calling thread. If leadership is lost, the thread is interrupted,
     * and campaigns again when the task has ended. If the task ends while it leads, this resigns and returns, or throws what
     * the task threw.
     *
     * <p>The application's own interrupt ends this call. After a loss, that is recognized only as a second interrupt: the task
     * throws {@link InterruptedException} and the thread's flag is set as well. So a task should let the exception pass, and
     * not set the flag itself. Two interrupts that the task has not taken count as one, and the call then campaigns again.
     * Closing the store ends it for certain.
     */
    void runWhileLeader(String value, Task task) throws InterruptedException;

    /** The same with an empty value. */
    default void runWhileLeader(Task task) throws InterruptedException {
        runWhileLeader("", task);
    }

    /** The value of the leader, if there is one. */
    Optional<String> leader();

    /** Tells a listener the value of the present leader, and then of each new one; empty while there is none. */
    Watch watch(Consumer<Optional<String>> listener);
}
