package dev.coracle.internal.requests.retry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.transport.FlushBatcher;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SerializationWorkQueueTest {
    private final List<Runnable> timers = new ArrayList<>();
    private final List<Runnable> waitingForThread = new ArrayList<>();
    private final List<Boolean> batched = new ArrayList<>();
    private final List<String> events = new ArrayList<>();
    private final SerializationWorkQueue queue =
            new SerializationWorkQueue(waitingForThread::add, new RetryAndDeadlineScheduler(new World.Worker() {
                @Override
                public void execute(Runnable task) {
                    timers.add(task);
                }

                @Override
                public void schedule(Runnable task, long delayNanos) {
                    timers.add(task);
                }

                @Override
                public void close() {}
            }));

    private SerializationWorkQueue.Task task(String name, boolean overdue) {
        return new SerializationWorkQueue.Task() {
            @Override
            public void run() {
                events.add(name + " runs");
                batched.add(FlushBatcher.defer(() -> {}));
            }

            @Override
            public void abandon() {
                events.add(name + " is abandoned");
            }

            @Override
            public boolean isOverdue() {
                return overdue;
            }
        };
    }

    @Test
    void onlySeveralTasksDeferTheirFlushes() {
        queue.add(task("a", false));
        waitingForThread.remove(0).run();
        queue.add(task("b", false));
        queue.add(task("c", false));
        waitingForThread.remove(0).run();
        assertThat(batched).containsExactly(false, true, true);
    }

    @Test
    void aTaskEndsAtItsDeadlineAlthoughTheQueueGetsNoThread() {
        queue.add(task("a", false));
        queue.add(task("b", true));
        queue.add(task("c", false));

        timers.remove(0).run();
        assertThat(events).containsExactly("b is abandoned");

        waitingForThread.remove(0).run();
        assertThat(events).containsExactly("b is abandoned", "a runs", "c runs");
    }
}
