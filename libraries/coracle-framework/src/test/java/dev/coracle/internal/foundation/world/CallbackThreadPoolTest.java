package dev.coracle.internal.foundation.world;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class CallbackThreadPoolTest {
    private final BlockingQueue<Runnable> checks = new LinkedBlockingQueue<>();

    private final CallbackThreadPool pool = new CallbackThreadPool("coracle-callback", 1, new World.Worker() {
        @Override
        public void execute(Runnable task) {
            checks.add(task);
        }

        @Override
        public void schedule(Runnable task, long delayNanos) {
            checks.add(task);
        }

        @Override
        public void close() {}
    });

    /** A spare thread that has finished waits for its next task with a timeout. One that is stuck waits without. */
    @Test
    @Timeout(60)
    void aSpareThreadIsFreeAgainAfterAStageOfAFuture() throws Exception {
        CompletableFuture<Boolean> blocking = new CompletableFuture<>();
        Semaphore release = new Semaphore(0);
        pool.execute(() -> {
            blocking.complete(true);
            release.acquireUninterruptibly();
        });
        blocking.get();
        CompletableFuture<Thread> stage = CompletableFuture.supplyAsync(Thread::currentThread, pool);

        checks.take().run();

        Thread spare = stage.get();
        while (spare.getState() != Thread.State.TIMED_WAITING && spare.isAlive() && !Thread.interrupted()) {
            Thread.onSpinWait();
        }
        assertThat(spare.getState()).isIn(Thread.State.TIMED_WAITING, Thread.State.TERMINATED);
        release.release();
    }
}
