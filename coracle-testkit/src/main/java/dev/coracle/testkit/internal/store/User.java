package dev.coracle.testkit.internal.store;

import dev.coracle.store.Keys;
import dev.coracle.store.Store;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** One thread of an application during one operation. It makes calls that block, each of which must end in its time. */
final class User {
    /** The limit of a call that may wait as long as the faults last. */
    static final Duration UNLIMITED = Duration.ofDays(1);

    /** What a user does between two rests. */
    interface Operation {
        void run(User user, SplittableRandom random) throws InterruptedException;
    }

    /** A call that blocks. */
    interface Call<T> {
        T make() throws InterruptedException;
    }

    final UserProcess process;
    final Store store;
    final Journal journal;

    /** The generation in which the operation has begun. */
    final Generation generation;

    private final Duration requestTimeout;

    User(UserProcess process, Journal journal, Generation generation, Duration requestTimeout) {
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

    /** Makes a call that the cluster must answer, within the request timeout. */
    <T> T request(String name, Call<T> call) throws InterruptedException {
        return request(name, 1, call);
    }

    /** The same for a call that may take several timeouts. */
    <T> T request(String name, int timeouts, Call<T> call) throws InterruptedException {
        T result = call(name, requestTimeout.multipliedBy(timeouts), call);
        process.onAnswer();
        return result;
    }

    /** The same for a call of {@link Keys}. Throws what its future fails with. */
    <T> T join(String name, CompletableFuture<T> future) throws InterruptedException {
        return request(name, () -> {
            process.await(future);
            try {
                return future.join();
            } catch (CompletionException e) {
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            }
        });
    }

    /** Notes a call that has returned at once, and passes its result on. */
    <T> T local(String name, T result) {
        process.note(name);
        return result;
    }

    Keys keys() {
        return local("Store.keys/0", store.keys());
    }

    /** Sleeps for a random time up to a limit. */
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
