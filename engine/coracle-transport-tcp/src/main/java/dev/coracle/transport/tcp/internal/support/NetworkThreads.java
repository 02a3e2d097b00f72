package dev.coracle.transport.tcp.internal.support;

import dev.coracle.node.transport.DaemonThreadFactory;
import dev.coracle.node.transport.FlushBatcher;
import dev.coracle.node.transport.TerminationWaiter;
import dev.coracle.transport.tcp.CallException;
import io.netty.channel.EventLoopGroup;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The event loops that serve sockets, and the thread pools that process calls. */
public final class NetworkThreads {
    private static final int CALL_THREADS = 4;

    /**
     * The number of threads that handle requests on a multi-group host. This is fewer than a standalone member uses,
     * because a host runs no application code on these threads.
     */
    private static final int HOST_CALL_THREADS = 2;

    private static final int CONTROL_THREADS = 2;

    public final EventLoopGroup eventLoops;

    /** The pool that runs the handlers of incoming requests. Application code may block its threads. */
    public final ThreadPoolExecutor handlers;

    /** The pool that delivers responses to their callers. The callers' codecs may block its threads. */
    public final ThreadPoolExecutor replies;

    /**
     * The pool that sends frames and completes failed or timed-out calls. It never runs code that may block: request
     * handlers, callers' codecs or DNS lookups.
     */
    public final ThreadPoolExecutor control = DaemonThreadFactory.pool("coracle-call-control", CONTROL_THREADS);

    /**
     * The size of the largest frame whose responses to bundles are completed on the event loop, rather than on the
     * {@code replies} pool.
     */
    public volatile int maxInlineResponseBytes;

    private final List<ThreadPoolExecutor> pools;

    /** Fires the deadlines of requests. */
    public final SingleThreadScheduler timer = new SingleThreadScheduler("coracle-call-timer");

    private volatile Consumer<Throwable> errorListener = error -> {};

    /**
     * The explanation of the first {@link LinkageError} in a library, or null if there was none. It is never
     * cleared, because incompatible libraries would fail again in the same way.
     */
    private volatile @Nullable IllegalStateException linkageFailure;

    private NetworkThreads(int ioThreads, int callThreads) {

        LinkageErrors.warnIfNettyIsMixed();
        handlers = DaemonThreadFactory.pool("coracle-call", callThreads);
        replies = DaemonThreadFactory.pool("coracle-call-answer", callThreads);
        pools = List.of(handlers, replies, control);
        eventLoops = EventLoops.start("coracle-net", ioThreads);

        timer.prestartCoreThread();
    }

    /** Creates the threads for a client, which does not listen on a port. */
    public static NetworkThreads ofClient() {
        return new NetworkThreads(1, CALL_THREADS);
    }

    /** Creates the threads for a standalone member, or for a host with many Raft groups. */
    public static NetworkThreads ofNode(int ioThreads, boolean host) {
        return new NetworkThreads(ioThreads, host ? HOST_CALL_THREADS : CALL_THREADS);
    }

    /** Returns the time by which the transport measures delays and deadlines. */
    public static long nanoTime() {
        return System.nanoTime();
    }

    /**
     * Sets the listener for fatal errors. These are a {@code LinkageError} in a library, and any error that
     * terminates a pool thread. This method must be called before the first request.
     */
    public void onError(Consumer<Throwable> listener) {
        errorListener = listener;
        for (ThreadPoolExecutor pool : pools) {
            ThreadFactory threads = pool.getThreadFactory();
            pool.setThreadFactory(task -> {
                Thread thread = threads.newThread(task);
                thread.setUncaughtExceptionHandler((ended, error) -> listener.accept(error));
                return thread;
            });
        }
    }

    /**
     * Checks whether a failure was caused by a {@link LinkageError}, which indicates incompatible libraries. The
     * first such failure is recorded, and reported to the error listener.
     */
    public void checkLinkage(@Nullable Throwable failure) {
        Throwable error = LinkageErrors.in(failure);
        if (error != null && linkageFailure == null) {
            IllegalStateException explained = LinkageErrors.explain(error);
            linkageFailure = explained;
            control.execute(() -> errorListener.accept(explained));
        }
    }

    /**
     * Returns the failure of a request if incompatible libraries prevent all calls, or null if they do not.
     *
     * @param sent whether the request was written to a connection
     */
    public @Nullable CallException linkageFailure(boolean sent) {
        IllegalStateException explained = linkageFailure;
        if (explained == null) {
            return null;
        }
        CallException failure = new CallException(
                sent ? CallException.Kind.UNREACHABLE : CallException.Kind.REFUSED,
                sent,
                String.valueOf(explained.getMessage()));
        failure.initCause(explained.getCause());
        return failure;
    }

    /**
     * Runs {@code work}, which processes all requests or responses that arrived in one frame. Its output is flushed
     * once at the end. Called on an event loop.
     *
     * @param pool the executor that runs the work. If null, the work runs on the calling thread, and must not block
     */
    public void handle(@Nullable Executor pool, int items, Runnable work, Runnable afterwards) {
        if (pool != null) {
            pool.execute(() -> {
                FlushBatcher.run(items, work);
                afterwards.run();
            });
            return;
        }
        try {
            FlushBatcher.runUnwatched(Math.max(2, items), work);
            afterwards.run();
        } catch (Error e) {
            errorListener.accept(e);
            throw e;
        }
    }

    /**
     * Schedules the task that fails a call when it times out. If {@link #close} is called first, the task runs then.
     */
    public ScheduledFuture<?> atDeadline(long leftNanos, Runnable expire) {
        return timer.schedule(() -> control.execute(expire), leftNanos, TimeUnit.NANOSECONDS);
    }

    /** Stops all threads. */
    public void close(long timeoutMillis) {
        pools.forEach(ThreadPoolExecutor::shutdown);
        pools.forEach(pool -> TerminationWaiter.upTo(timeoutMillis / pools.size(), pool::awaitTermination));
        TerminationWaiter.upTo(timeoutMillis, EventLoops.shutDown(eventLoops, timeoutMillis)::await);
        // Run the remaining timeout tasks now, so that all pending calls fail. A call is still pending here if, for
        // example, the thread that should deliver its reply is blocked.
        List.copyOf(timer.getQueue()).forEach(Runnable::run);
        timer.shutdownNow();
    }
}
