package dev.coracle.store;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A leader election among the application's processes. It works like a {@link FencedLock} whose holder publishes a
 * value, such as its address. The elected process is unrelated to the Raft leader of the cluster.
 */
public interface Election {
    /** Work that only the elected leader runs; see {@link Election#runWhileLeader}. */
    @FunctionalInterface
    interface Task {
        /**
         * Runs the leader's work. The thread is interrupted if leadership is lost, and this method should then end
         * promptly.
         *
         * @param hold the leadership, which provides the fencing token
         */
        void run(Hold hold) throws InterruptedException;
    }

    /**
     * Blocks until this process is elected leader.
     *
     * @param value the value to publish while this process is the leader
     * @return the leadership; close it to resign
     */
    Hold campaign(String value) throws InterruptedException;

    /**
     * Blocks until this process is elected leader or the timeout expires. The timeout works as in
     * {@link FencedLock#tryAcquire}.
     *
     * @param value the value to publish while this process is the leader
     * @return the leadership, or an empty optional if the timeout expired
     */
    Optional<Hold> tryCampaign(String value, Duration timeout) throws InterruptedException;

    /**
     * Campaigns for leadership without blocking. Cancel the future to withdraw, as described for
     * {@link FencedLock#acquireAsync}.
     *
     * @return a future that completes with the leadership when this process is elected
     * @throws UnsupportedOperationException in the default implementation, which Coracle's stores override
     */
    default CompletableFuture<Hold> campaignAsync(String value) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement campaignAsync");
    }

    /**
     * Campaigns for leadership without blocking, for up to the given timeout. Cancel the future to withdraw, as
     * described for {@link FencedLock#acquireAsync}.
     *
     * @return a future that completes with the leadership, or with an empty optional if the timeout expired
     * @throws UnsupportedOperationException in the default implementation, which Coracle's stores override
     */
    default CompletableFuture<Optional<Hold>> tryCampaignAsync(String value, Duration timeout) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement tryCampaignAsync");
    }

    /**
     * Blocks until this process is elected leader, and then runs the task on the calling thread. If leadership is lost,
     * the thread is interrupted, and this method campaigns again after the task has ended. If the task ends while this
     * process is still the leader, this method resigns and then returns, or rethrows the task's exception.
     *
     * <p>To stop this method, interrupt its thread or close the store.
     *
     * <p>A task should propagate {@link InterruptedException} without setting the thread's interrupt flag again. After
     * a loss of leadership, this method attributes the exception to its own interrupt, and treats a flag that is still
     * set as the application's request to stop. If both interrupts arrive before the task notices either, the
     * application's interrupt is missed and this method campaigns again. Closing the store always stops it.
     *
     * @param value the value to publish while this process is the leader
     */
    void runWhileLeader(String value, Task task) throws InterruptedException;

    /**
     * Runs the task whenever this process is the leader, like {@link #runWhileLeader(String, Task)}, and publishes an
     * empty value.
     */
    default void runWhileLeader(Task task) throws InterruptedException {
        runWhileLeader("", task);
    }

    /** Returns the value that the current leader has published, or an empty optional if there is no leader. */
    Optional<String> leader();

    /**
     * Registers a listener that receives the value of the current leader, and then of each new leader. It receives an
     * empty optional while there is no leader.
     *
     * @return the subscription; close it to stop listening
     */
    Watch watch(Consumer<Optional<String>> listener);
}
