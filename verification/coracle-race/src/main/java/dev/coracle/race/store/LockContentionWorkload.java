package dev.coracle.race.store;

import dev.coracle.race.BenchmarkFailedException;
import dev.coracle.store.Hold;
import dev.coracle.store.Op;
import dev.coracle.store.Span;
import dev.coracle.store.Store;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A workload in which many threads repeatedly acquire and release the same lock. The threads share a few connections,
 * and exit when those are closed.
 */
final class LockContentionWorkload {
    static final int CONNECTIONS = 8;

    private static final String NAME = "queue";
    private static final long STACK_BYTES = 256 << 10;
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    /** The result of one measurement. The CPU time includes both the servers and the clients. */
    record Turn(double perSecond, double processorMillis) {}

    private final BenchmarkServerCluster servers;
    private final List<Store> stores;
    private final AtomicLong handovers = new AtomicLong();
    private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();

    /**
     * The desired number of threads that compete for the lock. If it is lowered, each surplus thread exits after it
     * next gets the lock.
     */
    private volatile int waiters;

    LockContentionWorkload(BenchmarkServerCluster servers) {
        this.servers = servers;
        stores = Stream.generate(servers::store).limit(CONNECTIONS).toList();
    }

    /**
     * Starts more waiter threads, until there are {@code wanted} in total. This method holds the lock until all of them
     * are queued, so that none acquires it early.
     */
    void growTo(int wanted) throws InterruptedException, BenchmarkFailedException {
        Hold gate = stores.get(0).lock(NAME).acquire();
        int before = waiters;
        waiters = wanted;
        for (int i = before; i < wanted; i++) {
            int number = i;
            Thread thread = new Thread(null, () -> contend(number), "waiter-" + number, STACK_BYTES);
            thread.setDaemon(true);
            thread.start();
        }
        awaitLength(length -> length > wanted);
        gate.close();
    }

    void shrinkTo(int wanted) throws InterruptedException, BenchmarkFailedException {
        waiters = wanted;
        awaitLength(length -> length <= wanted);
    }

    private void awaitLength(LongPredicate reached) throws InterruptedException, BenchmarkFailedException {
        long beginNanos = System.nanoTime();
        while (!reached.test(length())) {
            if (System.nanoTime() - beginNanos > PATIENCE.toNanos()) {
                throw new BenchmarkFailedException("the queue has " + length() + " keys for " + waiters + " waiters");
            }
            pass(Duration.ofMillis(500));
        }
    }

    private long length() {
        Op.Get count = Op.get(Span.prefix(NAME + "/")).withContent(Op.Get.Content.COUNT);
        return stores.get(0).keys().get(count).join().count();
    }

    private void contend(int number) {
        try {
            while (number < waiters) {
                stores.get(number % CONNECTIONS).lock(NAME).acquire().close();
                handovers.incrementAndGet();
            }
        } catch (InterruptedException | RuntimeException e) {
            failure.compareAndSet(null, e);
        }
    }

    /** Measures, for the given time, how often the lock changes hands. */
    Turn pass(Duration time) throws InterruptedException, BenchmarkFailedException {
        long beginNanos = System.nanoTime();
        long processorNanos = servers.processorNanos();
        long before = handovers.get();
        Thread.sleep(time.toMillis());
        double count = (double) (handovers.get() - before);
        if (failure.get() != null) {
            throw new BenchmarkFailedException("a waiter has failed: " + failure.get());
        }
        return new Turn(
                count * 1e9 / (System.nanoTime() - beginNanos),
                (servers.processorNanos() - processorNanos) / 1e6 / count);
    }
}
