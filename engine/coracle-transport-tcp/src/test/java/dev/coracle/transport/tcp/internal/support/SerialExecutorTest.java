package dev.coracle.transport.tcp.internal.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SerialExecutorTest {
    @Test
    void laterTasksRunInOrderAfterATaskThrows() {
        List<String> ran = new ArrayList<>();
        SerialExecutor executor = new SerialExecutor(Runnable::run);
        executor.execute(() -> {
            executor.execute(() -> ran.add("second"));
            ran.add("first");
            throw new OutOfMemoryError("made by a test");
        });
        executor.execute(() -> ran.add("third"));
        assertThat(ran).containsExactly("first", "second", "third");
    }

    @Test
    void aCanceledTimerDoesNotRunEvenIfItIsAlreadyQueued() throws Exception {
        List<Runnable> queued = new CopyOnWriteArrayList<>();
        List<String> ran = new ArrayList<>();
        SerialExecutor executor = new SerialExecutor(queued::add);
        SingleThreadScheduler scheduler = new SingleThreadScheduler("test-timer");
        try {
            SerialExecutor.Timer timer = executor.schedule(() -> ran.add("canceled"), 0, TimeUnit.SECONDS, scheduler);
            executor.schedule(() -> ran.add("due"), 0, TimeUnit.SECONDS, scheduler);
            scheduler.submit(() -> {}).get();
            timer.cancel();
            queued.forEach(Runnable::run);
            assertThat(ran).containsExactly("due");
        } finally {
            scheduler.shutdownNow();
        }
    }

    @Test
    void tasksRunAfterTheRecoveryFromAFailureHasFailed() {
        List<String> ran = new ArrayList<>();
        SerialExecutor executor = new SerialExecutor(Runnable::run, failure -> {
            ran.add(failure.getMessage());
            throw new IllegalStateException("made by a test");
        });
        executor.execute(() -> {
            throw new IllegalStateException("first");
        });
        executor.execute(() -> ran.add("second"));
        assertThat(ran).containsExactly("first", "second");
    }
}
