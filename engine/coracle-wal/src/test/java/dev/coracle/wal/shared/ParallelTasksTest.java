package dev.coracle.wal.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ParallelTasksTest {
    private final AtomicInteger ended = new AtomicInteger();
    private final Runnable counts = ended::incrementAndGet;

    @Test
    void tasksRunAtOnceAndAllEndBeforeAnErrorIsThrown() {
        int count = ParallelTasks.MAX_HELPERS + 1;
        Phaser allRun = new Phaser(count);
        Error error = new OutOfMemoryError("thrown on purpose by a test");
        Runnable task = () -> {
            allRun.arriveAndAwaitAdvance();
            if (ended.incrementAndGet() == 1) {
                throw error;
            }
        };
        ParallelTasks parallel = new ParallelTasks(helper -> new Thread(helper).start());

        assertThatThrownBy(() -> parallel.runAll(Collections.nCopies(count, task)))
                .isSameAs(error);

        assertThat(ended).hasValue(count);
    }

    @Test
    void aHelperThatComesLateIsCalledOnlyOnceAndRepeatsNothing() {
        List<Runnable> called = new ArrayList<>();
        ParallelTasks parallel = new ParallelTasks(called::add);

        parallel.runAll(Collections.nCopies(100, counts));
        parallel.runAll(Collections.nCopies(100, counts));
        assertThat(called).hasSize(1);
        called.remove(0).run();

        assertThat(ended).hasValue(200);
        parallel.runAll(List.of(counts, counts));
        assertThat(called).hasSize(1);
    }

    @Test
    void anExecutorThatFailsLeavesNoTaskBehind() {
        ParallelTasks parallel = new ParallelTasks(helper -> {
            throw new OutOfMemoryError("thrown on purpose by a test");
        });

        assertThatThrownBy(() -> parallel.runAll(List.of(counts, counts))).isInstanceOf(OutOfMemoryError.class);

        assertThat(ended).hasValue(2);
    }
}
