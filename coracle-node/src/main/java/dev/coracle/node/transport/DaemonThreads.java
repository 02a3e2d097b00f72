package dev.coracle.node.transport;

import java.security.PrivilegedAction;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Threads of a transport: daemons with telling names. */
public final class DaemonThreads {
    private static final long IDLE_SECONDS = 10;

    private DaemonThreads() {}

    /** Makes threads that are called {@code name} and a number. */
    public static ThreadFactory named(String name) {
        AtomicInteger number = new AtomicInteger();
        return task -> {
            Thread thread = new Thread(task, name + "-" + number.incrementAndGet());
            thread.setDaemon(true);
            return thread;
        };
    }

    /**
     * Makes threads that serve all users of this class loader, and may outlive the one that causes their start. They
     * inherit nothing that would keep that user's class loader. They must end when they are idle, or would keep this one.
     */
    public static ThreadFactory shared(String name) {
        AtomicInteger number = new AtomicInteger();
        return task -> withoutCallers(() -> {
            ThreadGroup root = Thread.currentThread().getThreadGroup();
            while (root.getParent() != null) {
                root = root.getParent();
            }
            Thread thread = new Thread(root, task, name + "-" + number.incrementAndGet(), 0, false);
            thread.setContextClassLoader(DaemonThreads.class.getClassLoader());
            thread.setDaemon(true);
            return thread;
        });
    }

    /** Before Java 24, a new thread keeps the class loaders of all code on its creator's stack. */
    @SuppressWarnings("removal")
    private static Thread withoutCallers(PrivilegedAction<Thread> create) {
        return Runtime.version().feature() < 24 ? java.security.AccessController.doPrivileged(create) : create.run();
    }

    /**
     * A few threads that end when there is nothing to do. What waits for them is bounded by the limits of its callers. After
     * the pool's end the callers run their tasks themselves: somebody may wait for what a late one completes.
     */
    public static ThreadPoolExecutor pool(String name, int threads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named(name));
        pool.allowCoreThreadTimeOut(true);
        pool.setRejectedExecutionHandler((task, ended) -> task.run());
        return pool;
    }
}
