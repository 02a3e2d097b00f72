package dev.coracle.node.transport;

import java.security.PrivilegedAction;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates named daemon threads for the transports. */
public final class DaemonThreadFactory {
    private static final long IDLE_SECONDS = 10;

    private DaemonThreadFactory() {}

    /**
     * Returns a factory of daemon threads whose names are {@code name} followed by a number. Each new thread gets the
     * context class loader of the thread that called this method, not that of the thread that happens to create it.
     */
    public static ThreadFactory named(String name) {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        AtomicInteger number = new AtomicInteger();
        return task -> {
            Thread thread = new Thread(task, name + "-" + number.incrementAndGet());
            thread.setContextClassLoader(loader);
            thread.setDaemon(true);
            return thread;
        };
    }

    /**
     * Returns a factory of daemon threads for process-wide use, which may outlive the application that starts them. The
     * threads inherit nothing from their creator, so they do not keep its class loader alive. The caller must ensure
     * that they exit when idle, or they would keep this library's class loader alive.
     */
    public static ThreadFactory shared(String name) {
        AtomicInteger number = new AtomicInteger();
        return task -> withoutCallers(() -> {
            ThreadGroup root = Thread.currentThread().getThreadGroup();
            while (root.getParent() != null) {
                root = root.getParent();
            }
            Thread thread = new Thread(root, task, name + "-" + number.incrementAndGet(), 0, false);
            thread.setContextClassLoader(DaemonThreadFactory.class.getClassLoader());
            thread.setDaemon(true);
            return thread;
        });
    }

    /**
     * Creates a thread without capturing the current access control context. Before Java 24, that context would keep
     * the class loaders of all code on the current stack alive.
     */
    @SuppressWarnings("removal")
    private static Thread withoutCallers(PrivilegedAction<Thread> create) {
        return Runtime.version().feature() < 24 ? java.security.AccessController.doPrivileged(create) : create.run();
    }

    /**
     * Returns a pool whose threads end when idle. Its queue is unbounded, so callers must limit what they submit. A
     * task that is submitted after shutdown is not rejected, because some thread may be waiting for the task's result.
     * Such a task runs on the submitting thread. So does a task for which the pool has no thread and cannot start one.
     */
    public static ThreadPoolExecutor pool(String name, int threads) {
        ThreadPoolExecutor pool = new Pool(name, threads);
        pool.allowCoreThreadTimeOut(true);
        pool.setRejectedExecutionHandler((task, ended) -> task.run());
        return pool;
    }

    private static final class Pool extends ThreadPoolExecutor {
        Pool(String name, int threads) {
            super(threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named(name));
        }

        @Override
        public void execute(Runnable task) {
            try {
                super.execute(task);
            } catch (OutOfMemoryError noThread) {
                if (isShutdown()) {
                    // The task has run on this thread, and has thrown the error itself.
                    throw noThread;
                }
                if (!getQueue().contains(task)) {
                    getQueue().add(task);
                }
                // Drain the whole queue, because other tasks may be waiting for the thread that did not start.
                Runnable next;
                while (getPoolSize() == 0 && (next = getQueue().poll()) != null) {
                    next.run();
                }
            }
        }
    }
}
