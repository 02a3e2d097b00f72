package dev.coracle.testkit.internal.store;

import dev.coracle.store.Store;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A simulated process that has a store. All that it plans waits while it is paused, and ends with it. */
public interface UserProcess {
    /** The process's member, or its connection. */
    Store store();

    /** Whether the process is dead. */
    boolean hasEnded();

    /** Whether the store is being closed, or its member has stopped. */
    boolean isClosed();

    /** Runs code on a new thread. */
    void start(Runnable code);

    /** Plans something that does not block. */
    void after(Duration delay, Runnable action);

    /** Blocks one of the process's threads until a future is done. */
    void await(CompletableFuture<?> future) throws InterruptedException;

    /** Notes that the cluster has answered this process. */
    void onAnswer();

    /** Notes a public call that returns at once, by its class, method and number of parameters: {@code Hold.token/0}. */
    void note(String call);

    /** Notes a public call that must end within a time. Pauses of the process do not count. */
    void expectEnd(String call, Duration limit, CompletableFuture<?> outcome);
}
