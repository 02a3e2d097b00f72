package dev.coracle.store.internal.client;

import dev.coracle.internal.foundation.world.World;
import dev.coracle.node.Clock;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Threads whose tasks run when a test says so. One use of them, or of their clock, can be made to throw an {@link Error}. */
public final class DrivenThreads implements World.Threads {
    private record Task(String worker, Runnable action, long dueNanos) {}

    /** The names of the workers that run nothing. */
    public final Set<String> stalled = new HashSet<>();

    /** How many tasks have run. */
    public long ran;

    /** Whether memory is exhausted, so that no task can be started. */
    public boolean exhausted;

    private final LongSupplier time;
    private final List<Task> tasks = new ArrayList<>();
    private long usesUntilError = -1;

    public DrivenThreads(LongSupplier time) {
        this.time = time;
    }

    /** Lets so many uses succeed, and the next one throw. */
    public void failAfter(int uses) {
        usesUntilError = uses;
    }

    /** Whether the error has been thrown. If not, it no longer will be. */
    public boolean hasFailed() {
        boolean failed = usesUntilError < 0;
        usesUntilError = -1;
        return failed;
    }

    /** A step at which the error can be thrown. */
    public void use() {
        if (exhausted || usesUntilError-- == 0) {
            throw new OutOfMemoryError("injected");
        }
    }

    public Clock clock() {
        return () -> {
            use();
            return time.getAsLong();
        };
    }

    public World world() {
        World real = World.real();
        return new World(clock(), real.disk(), real.random(), this, real.networks());
    }

    /** Runs all tasks that are due. Like real workers, it outlasts the injected error. */
    public void work() {
        for (int i = 0; i < tasks.size(); i++) {
            Task task = tasks.get(i);
            if (!stalled.contains(task.worker) && time.getAsLong() - task.dueNanos >= 0) {
                tasks.remove(i);
                ran++;
                surviving(task.action);
                i = -1;
            }
        }
    }

    /** Runs something, and ignores the injected error. */
    public static void surviving(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException | Error thrown) {
            if (!(thrown instanceof OutOfMemoryError || thrown.getCause() instanceof OutOfMemoryError)) {
                throw thrown;
            }
        }
    }

    @Override
    public World.Worker worker(String name) {
        return new World.Worker() {
            @Override
            public void execute(Runnable task) {
                schedule(task, 0);
            }

            @Override
            public void schedule(Runnable task, long delayNanos) {
                use();
                tasks.add(new Task(name, task, time.getAsLong() + delayNanos));
            }

            @Override
            public void close() {
                stalled.add(name);
            }
        };
    }

    @Override
    public Executor dependents() {
        return worker("callbacks")::execute;
    }

    @Override
    public AutoCloseable run(RaftNode node, NodeConfig config, Clock clock, Consumer<Throwable> onError) {
        throw new UnsupportedOperationException("no node runs on these threads");
    }

    @Override
    public void runToEnd(String name, Runnable task) {
        if (exhausted) {
            throw new OutOfMemoryError("injected");
        }
        task.run();
    }

    @Override
    public void await(CompletableFuture<?> future) {
        throw new UnsupportedOperationException("nothing waits on these threads");
    }
}
