package dev.coracle.internal.world;

import dev.coracle.Heap;
import dev.coracle.World;
import dev.coracle.internal.base.Logging;
import dev.coracle.node.AgentRunner;
import dev.coracle.node.Clock;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.transport.DaemonThreads;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a member's work on threads of the operating system. */
public final class RealThreads implements World.Threads {
    private static final Logger LOG = LoggerFactory.getLogger(Logging.NAME);

    /** Shared by all members and clients of the process, since callbacks may still run after these are closed. */
    private static final Executor CALLBACKS = new CallbackPool(
            Math.max(2, Runtime.getRuntime().availableProcessors() - 1), sharedWorker("coracle-callback-watcher"));

    /** A worker for the whole process. Nobody closes it, so it has a thread only while it has tasks. */
    public static World.Worker sharedWorker(String name) {
        RealWorker worker = new RealWorker(DaemonThreads.shared(name), logging(name));
        worker.executor.setKeepAliveTime(1, TimeUnit.SECONDS);
        worker.executor.allowCoreThreadTimeOut(true);
        return worker;
    }

    private static Consumer<Throwable> logging(String name) {
        return thrown -> LOG.error("a task of {} failed", name, thrown);
    }

    @Override
    public AutoCloseable run(RaftNode node, NodeConfig config, Clock clock, Consumer<Throwable> onError) {
        return AgentRunner.startAll(node, config, clock, onError);
    }

    @Override
    public Heap heap() {
        return RealHeap.HEAP;
    }

    @Override
    public World.Worker worker(String name) {
        return worker(name, logging(name));
    }

    @Override
    public World.Worker worker(String name, Consumer<Throwable> onError) {
        ThreadFactory daemons = task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
        return new RealWorker(daemons, onError);
    }

    @Override
    public void runToEnd(String name, Runnable task) {
        // Not a daemon: the process must not end before the log is closed.
        Thread thread = new Thread(task, name);
        thread.setDaemon(false);
        thread.start();
    }

    @Override
    public Executor dependents() {
        return CALLBACKS;
    }

    @Override
    public void await(CompletableFuture<?> future) throws InterruptedException {
        try {
            future.get();
        } catch (ExecutionException | CancellationException e) {
            // The caller inspects the outcome.
        }
    }

    private static final class RealWorker implements World.Worker {
        private final ScheduledThreadPoolExecutor executor;
        private final Consumer<Throwable> onError;

        RealWorker(ThreadFactory threads, Consumer<Throwable> onError) {
            this.onError = onError;
            executor = new ScheduledThreadPoolExecutor(1, threads);
            executor.setRemoveOnCancelPolicy(true);
            executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        }

        @Override
        public void execute(Runnable task) {
            schedule(task, 0);
        }

        @Override
        public void schedule(Runnable task, long delayNanos) {
            try {
                var unused = executor.schedule(() -> run(task), delayNanos, TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException e) {
                // The worker is closed.
            }
        }

        private void run(Runnable task) {
            try {
                task.run();
            } catch (Throwable thrown) {
                onError.accept(thrown);
            }
        }

        @Override
        public void close() {
            executor.shutdown();
        }
    }
}
