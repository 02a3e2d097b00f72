package dev.coracle.internal.foundation.world;

import dev.coracle.Heap;
import dev.coracle.node.AgentRunner;
import dev.coracle.node.Clock;
import dev.coracle.node.NodeConfig;
import dev.coracle.node.RaftNode;
import dev.coracle.node.transport.DaemonThreadFactory;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a member's work on operating system threads, which use the context class loader of the thread that created this
 * object.
 */
public final class PlatformThreadWorkerFactory implements World.Threads {
    private static final World.Worker WATCHER = sharedWorker("coracle-callback-watcher");
    private static final int POOL_THREADS = Math.max(2, Runtime.getRuntime().availableProcessors() - 1);

    /**
     * The thread pool for callbacks. It is shared by the whole process rather than owned by a member or client, because
     * a callback may still have to run after its member or client has been closed.
     */
    private static final Executor CALLBACKS = new CallbackThreadPool("coracle-callback", POOL_THREADS, WATCHER);

    private static final Executor STEPS = new CallbackThreadPool("coracle-step", POOL_THREADS, WATCHER);

    /**
     * The thread pool that runs the application's task handlers for the entities module. It needs no size limit,
     * because callers limit the concurrency of each task type.
     */
    private static final Executor TASK_HANDLERS = new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            10,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            DaemonThreadFactory.shared("coracle-task"));

    private final @Nullable ClassLoader loader;
    private final Executor dependents;

    public PlatformThreadWorkerFactory() {
        this(CALLBACKS, Thread.currentThread().getContextClassLoader());
    }

    private PlatformThreadWorkerFactory(Executor shared, @Nullable ClassLoader loader) {
        this.loader = loader;
        this.dependents = withLoader(shared, loader);
    }

    /**
     * Wraps a shared executor so that its threads have the application's class loader only during a task. They may
     * outlive the application, and must not keep its loader alive.
     */
    private static Executor withLoader(Executor shared, @Nullable ClassLoader loader) {
        return task -> shared.execute(() -> {
            Thread thread = Thread.currentThread();
            ClassLoader before = thread.getContextClassLoader();
            thread.setContextClassLoader(loader);
            try {
                task.run();
            } finally {
                thread.setContextClassLoader(before);
            }
        });
    }

    /**
     * Returns a worker for use by the whole process. It is never closed, so it has a thread only while it has tasks.
     */
    public static World.Worker sharedWorker(String name) {
        return new DedicatedThreadWorker(
                DaemonThreadFactory.shared(name), TimeUnit.SECONDS.toNanos(1), DedicatedThreadWorker.logging(name));
    }

    @Override
    public AutoCloseable run(RaftNode node, NodeConfig config, Clock clock, Consumer<Throwable> onError) {
        return AgentRunner.startAll(node, config, clock, onError);
    }

    @Override
    public World.Pools share(String name, Clock clock, Consumer<Throwable> onError) {
        return new PooledWorkerFactory(this, name, clock, onError);
    }

    @Override
    public Heap heap() {
        return JvmHeapUsageReader.HEAP;
    }

    @Override
    public long liveHeapBytes() {
        return JvmHeapUsageReader.liveBytes();
    }

    @Override
    public long usableHeapBytes() {
        return JvmHeapUsageReader.USABLE_BYTES;
    }

    @Override
    public long usedHeapBytes() {
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    @Override
    public void collectGarbage() {
        JvmHeapUsageReader.collectGarbage();
    }

    @Override
    public World.Worker worker(String name) {
        return worker(name, DedicatedThreadWorker.logging(name));
    }

    @Override
    public World.Worker worker(String name, Consumer<Throwable> onError) {
        ThreadFactory daemons = task -> {
            Thread thread = new Thread(task, name);
            thread.setContextClassLoader(loader);
            thread.setDaemon(true);
            return thread;
        };
        return new DedicatedThreadWorker(daemons, ScheduledTaskQueue.FOREVER_NANOS, onError);
    }

    @Override
    public void runToEnd(String name, Runnable task) {
        // Use a non-daemon thread, so that the JVM does not exit before the task has closed the Raft log.
        Thread thread = new Thread(task, name);
        thread.setContextClassLoader(loader);
        thread.setDaemon(false);
        thread.start();
    }

    @Override
    public Executor dependents() {
        return dependents;
    }

    @Override
    public Executor publishers(String topic) {
        return newPublishers(topic, 1);
    }

    /**
     * Returns an executor that runs the publishers of one topic. The executor is never shut down, so its threads are
     * set to exit when idle. Its queue stays short, because each Raft group submits only one task at a time.
     */
    Executor newPublishers(String topic, int threads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads,
                threads,
                1,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                DaemonThreadFactory.shared("coracle-publisher-" + topic));
        pool.allowCoreThreadTimeOut(true);
        return withLoader(pool, loader);
    }

    @Override
    public Executor taskHandlers() {
        return withLoader(TASK_HANDLERS, loader);
    }

    @Override
    public World.Threads reserved() {
        return new PlatformThreadWorkerFactory(STEPS, loader);
    }

    @Override
    public void await(CompletableFuture<?> future) throws InterruptedException {
        try {
            future.get();
        } catch (ExecutionException | CancellationException e) {
            // Ignore the failure here, because the caller reads the outcome from the future.
        }
    }
}
