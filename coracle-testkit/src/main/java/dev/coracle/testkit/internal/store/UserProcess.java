package dev.coracle.testkit.internal.store;

import dev.coracle.store.Store;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A simulated process that has opened a store. Its threads and scheduled actions wait while it is paused, and end when
 * it ends.
 */
public interface UserProcess {
    /** Returns the {@code Store} that this process has opened. It either embeds a member or is a remote client. */
    Store store();

    /** Tells whether the process has ended. */
    boolean hasEnded();

    /** Tells whether the store is being closed, or its member has stopped. */
    boolean isClosed();

    /** Runs code on a new simulated thread of this process. */
    void start(Runnable code);

    /** Schedules an action in this process. The action must not block. */
    void after(Duration delay, Runnable action);

    /** Blocks the calling thread, which must belong to this process, until a future is done. */
    void await(CompletableFuture<?> future) throws InterruptedException;

    /** Records that the cluster has answered this process. */
    void onAnswer();

    /**
     * Records, for test coverage, that an API method was called. No deadline is checked. The name has the form
     * {@code Hold.token/0}: class, method and number of parameters.
     */
    void note(String call);

    /**
     * Records an API call, and checks that its {@code outcome} completes within {@code limit}. Pauses of the process do
     * not count.
     */
    void expectEnd(String call, Duration limit, CompletableFuture<?> outcome);
}
