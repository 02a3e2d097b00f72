package dev.coracle.internal.foundation.world;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
@Tag("jdk")
class DedicatedThreadWorkerTest {
    private final BlockingQueue<Thread> threads = new LinkedBlockingQueue<>();

    /** A worker whose reports of errors fail too, as they do without memory. */
    private DedicatedThreadWorker worker(long idleNanos) {
        return new DedicatedThreadWorker(
                task -> {
                    Thread thread = new Thread(task);
                    threads.add(thread);
                    return thread;
                },
                idleNanos,
                thrown -> {
                    throw new OutOfMemoryError("of the report");
                });
    }

    @Test
    void aRepeatedTaskRunsAgainWhateverItThrows() throws InterruptedException {
        CountDownLatch runs = new CountDownLatch(3);
        try (DedicatedThreadWorker worker = worker(ScheduledTaskQueue.FOREVER_NANOS)) {
            worker.repeat(
                    () -> {
                        runs.countDown();
                        throw new OutOfMemoryError("of the task");
                    },
                    1);
            runs.await();
        }
        threads.take().join();
        assertThat(threads).isEmpty();
    }

    @Test
    void onlyTheTasksThatWereDueRunAfterTheCloseAndInTheirOrder() throws InterruptedException {
        DedicatedThreadWorker worker = worker(ScheduledTaskQueue.FOREVER_NANOS);
        CompletableFuture<Boolean> closed = new CompletableFuture<>();
        List<String> ran = new CopyOnWriteArrayList<>();
        worker.schedule(() -> ran.add("distant"), Long.MAX_VALUE);
        worker.execute(closed::join);
        worker.execute(() -> Thread.currentThread().interrupt());
        worker.execute(() -> ran.add("first, interrupted: " + Thread.interrupted()));
        worker.schedule(() -> ran.add("second"), -1);

        worker.close();
        worker.execute(() -> ran.add("late"));
        closed.complete(true);

        threads.take().join();
        assertThat(ran).containsExactly("first, interrupted: false", "second");
    }

    @Test
    void anIdleThreadEndsAndTheNextTaskStartsAnother() throws InterruptedException {
        DedicatedThreadWorker worker = worker(1);
        CountDownLatch runs = new CountDownLatch(2);
        for (int i = 0; i < 2; i++) {
            worker.schedule(runs::countDown, 1_000_000);
            threads.take().join();
        }
        assertThat(runs.getCount()).isZero();
    }
}
