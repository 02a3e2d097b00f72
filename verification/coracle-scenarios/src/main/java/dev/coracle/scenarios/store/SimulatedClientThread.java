package dev.coracle.scenarios.store;

import dev.coracle.store.Keys;
import dev.coracle.store.Store;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Represents a simulated application thread while the thread performs one operation on the store. The thread makes its
 * blocking calls to the store through this class, which checks that each call ends within its time limit.
 */
final class SimulatedClientThread {
    /** A practically infinite time limit, for calls that may block until all faults have ended. */
    static final Duration UNLIMITED = Duration.ofDays(1);

    /**
     * A randomized action that a simulated application thread performs. It may make several calls to the store's API.
     */
    interface Operation {
        void run(SimulatedClientThread user, SplittableRandom random) throws InterruptedException;
    }

    /** A blocking call to the store's API. */
    interface Call<T> {
        T make() throws InterruptedException;
    }

    final SimulatedClientProcess process;
    final Store store;
    final StoreRevisionLog journal;

    /**
     * Identifies the cluster on which this thread's operation began. Restoring the store to an older state creates a
     * new cluster, with a new {@link StoreIncarnation}. If that happens during the operation, this field still refers to the
     * old cluster.
     */
    final StoreIncarnation generation;

    private final Duration requestTimeout;

    SimulatedClientThread(
            SimulatedClientProcess process,
            StoreRevisionLog journal,
            StoreIncarnation generation,
            Duration requestTimeout) {
        this.process = process;
        this.journal = journal;
        this.generation = generation;
        this.requestTimeout = requestTimeout;
        store = process.store();
    }

    <T> T call(String name, Duration limit, Call<T> call) throws InterruptedException {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        process.expectEnd(name, limit, ended);
        try {
            return call.make();
        } finally {
            ended.complete(true);
        }
    }

    /** Makes a call that needs an answer from the cluster, and checks that it ends within the request timeout. */
    <T> T request(String name, Call<T> call) throws InterruptedException {
        return request(name, 1, call);
    }

    /**
     * Makes a call that needs an answer from the cluster, and checks that the call ends in time. The time limit is the
     * request timeout multiplied by {@code timeouts}.
     */
    <T> T request(String name, int timeouts, Call<T> call) throws InterruptedException {
        T result = call(name, requestTimeout.multipliedBy(timeouts), call);
        process.onAnswer();
        return result;
    }

    /**
     * Waits for the result of an asynchronous {@link Keys} call, and checks that the result arrives within the request
     * timeout. If the call failed, throws its exception.
     */
    <T> T join(String name, CompletableFuture<T> future) throws InterruptedException {
        return request(name, () -> resultOf(future));
    }

    /** Waits for a future, and returns its result or throws its exception. */
    <T> T resultOf(CompletableFuture<T> future) throws InterruptedException {
        process.await(future);
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    /**
     * Records, for test coverage, that the API method {@code name} was called, and returns {@code result} unchanged.
     * Use this method to wrap API calls that do not contact the cluster and so need no time limit.
     */
    <T> T local(String name, T result) {
        process.note(name);
        return result;
    }

    Keys keys() {
        return local("Store.keys/0", store.keys());
    }

    /** Sleeps for a random simulated time of up to {@code longest}. */
    void rest(Duration longest, SplittableRandom random) throws InterruptedException {
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        process.after(Duration.ofNanos(random.nextLong(longest.toNanos())), () -> over.complete(true));
        process.await(over);
    }

    @Override
    public String toString() {
        return process.toString();
    }
}
