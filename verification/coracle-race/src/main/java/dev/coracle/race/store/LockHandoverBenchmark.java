package dev.coracle.race.store;

import dev.coracle.race.ConcurrentJobRunner;
import dev.coracle.store.Store;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;

/**
 * Measures lock handovers. Each contender has its own thread and connection, and repeatedly acquires a lock and
 * releases it immediately.
 */
final class LockHandoverBenchmark {
    static final int CONTENDERS = 8;

    private static final int NOBODY = -1;

    /** Acquires locks over one connection. Closing the returned object releases the lock. */
    private interface Contender {
        AutoCloseable acquire(String name) throws Exception;
    }

    private final List<Contender> contenders;

    private LockHandoverBenchmark(Supplier<Contender> connect) {
        contenders = Stream.generate(connect).limit(CONTENDERS).toList();
    }

    static LockHandoverBenchmark ofCoracle(BenchmarkServerCluster servers) {
        return new LockHandoverBenchmark(() -> {
            Store store = servers.store();
            return name -> store.lock(name).acquire();
        });
    }

    static LockHandoverBenchmark ofCurator(BenchmarkServerCluster servers) {
        return new LockHandoverBenchmark(() -> {
            CuratorFramework client = servers.curator();
            return name -> {
                InterProcessMutex mutex = new InterProcessMutex(client, "/" + name);
                mutex.acquire();
                return mutex::release;
            };
        });
    }

    /**
     * Warms up the locking code. During the first half of the time, each pair of contenders competes for a separate
     * lock. That produces more requests than one shared lock, so the JIT compiler optimizes the code sooner.
     */
    void warmUp(Duration time) throws InterruptedException, ExecutionException {
        Duration half = time.dividedBy(2);
        repeat(
                half,
                number -> contenders.get(number).acquire("pair-" + number / 2).close());
        perSecond(half);
    }

    /** Measures how many times per second one lock passes from one contender to another. */
    double perSecond(Duration time) throws InterruptedException, ExecutionException {
        AtomicInteger last = new AtomicInteger(NOBODY);
        AtomicLong handovers = new AtomicLong();
        long beginNanos = System.nanoTime();
        repeat(time, number -> {
            AutoCloseable hold = contenders.get(number).acquire("shared");
            int before = last.getAndSet(number);
            if (before != number && before != NOBODY) {
                handovers.incrementAndGet();
            }
            hold.close();
        });
        return handovers.get() * 1e9 / (System.nanoTime() - beginNanos);
    }

    private static void repeat(Duration time, ConcurrentJobRunner.Job job)
            throws InterruptedException, ExecutionException {
        long beginNanos = System.nanoTime();
        ConcurrentJobRunner.run(CONTENDERS, CONTENDERS, number -> {
            do {
                job.run(number);
            } while (System.nanoTime() - beginNanos < time.toNanos());
        });
    }
}
