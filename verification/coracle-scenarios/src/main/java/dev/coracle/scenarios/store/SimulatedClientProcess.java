package dev.coracle.scenarios.store;

import dev.coracle.store.Store;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A simulated process that has opened a {@code Store}. While the process is paused, its threads and scheduled actions
 * wait. When the process ends, they end too.
 */
public interface SimulatedClientProcess {
    /**
     * Returns the {@code Store} that this process has opened. That store either embeds a member or is a remote client
     * of the cluster.
     */
    Store store();

    /** Tells whether the process has ended. */
    boolean hasEnded();

    /** Returns true if this process has started to close its store, or if the store's embedded member has stopped. */
    boolean isClosed();

    /** Runs code on a new simulated thread of this process. */
    void start(Runnable code);

    /** Schedules an action in this process. The action must not block. */
    void after(Duration delay, Runnable action);

    /** Blocks the calling thread, which must belong to this process, until a future is done. */
    void await(CompletableFuture<?> future) throws InterruptedException;

    /**
     * Records that the cluster has answered a request from this process. After the first answer, a client knows its
     * cluster's id and refuses other clusters.
     */
    void onAnswer();

    /**
     * Records that an API method was called, so that tests can tell which methods the simulation covers. Unlike
     * {@code expectEnd}, this checks no deadline.
     *
     * @param call the method's class, name and number of parameters, such as {@code Hold.token/0}
     */
    void note(String call);

    /**
     * Records that the API method named {@code call} was called, and checks that its {@code outcome} completes within
     * {@code limit}. Time during which this process is paused does not count toward the limit.
     */
    void expectEnd(String call, Duration limit, CompletableFuture<?> outcome);
}
