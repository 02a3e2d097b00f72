package dev.coracle.transport.grpc.internal.support;

import dev.coracle.node.transport.DaemonThreads;
import dev.coracle.node.transport.Waiting;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The event loops that serve sockets, and the thread pools that process calls. */
public final class NetworkThreads {
    private static final int CALL_THREADS = 4;

    private static final int CONTROL_THREADS = 2;

    public final EventLoopGroup eventLoops;

    /** Runs the handlers of incoming requests, which the application can block. */
    public final ThreadPoolExecutor handlers = DaemonThreads.pool("coracle-call", CALL_THREADS);

    /** Delivers replies to their callers, whose codecs can block. */
    public final ThreadPoolExecutor replies = DaemonThreads.pool("coracle-call-answer", CALL_THREADS);

    /** Sends frames and fails calls, including timeouts. Never runs a handler, a caller's codec or a DNS look-up. */
    public final ThreadPoolExecutor control = DaemonThreads.pool("coracle-call-control", CONTROL_THREADS);

    private final List<ThreadPoolExecutor> pools = List.of(handlers, replies, control);

    /** Fires the deadlines of requests. Its thread starts with the first task. */
    public final Scheduler timer = new Scheduler("coracle-call-timer");

    public NetworkThreads(int ioThreads) {
        eventLoops = newEventLoops("coracle-net", ioThreads);
    }

    /**
     * Creates NIO event loops. Netty 4.2 deprecates their class, but Netty 4.1, which many applications use, lacks the
     * replacement. Only this method refers to the class.
     */
    @SuppressWarnings("deprecation")
    public static EventLoopGroup newEventLoops(String name, int threads) {
        return new NioEventLoopGroup(threads, DaemonThreads.named(name));
    }

    /** Sets the listener for errors that terminate a pool thread. Must be called before the first request. */
    public void onError(Consumer<Throwable> listener) {
        for (ThreadPoolExecutor pool : pools) {
            ThreadFactory threads = pool.getThreadFactory();
            pool.setThreadFactory(task -> {
                Thread thread = threads.newThread(task);
                thread.setUncaughtExceptionHandler((ended, error) -> listener.accept(error));
                return thread;
            });
        }
    }

    /** Schedules a task that fails a call. It runs at the deadline, or earlier in {@link #close}. */
    public ScheduledFuture<?> atDeadline(long leftNanos, Runnable expire) {
        return timer.schedule(() -> control.execute(expire), leftNanos, TimeUnit.NANOSECONDS);
    }

    /** Stops all threads. */
    public void close(long timeoutMillis) {
        pools.forEach(ThreadPoolExecutor::shutdown);
        pools.forEach(pool -> Waiting.upTo(timeoutMillis / pools.size(), pool::awaitTermination));
        var ended = eventLoops.shutdownGracefully(0, timeoutMillis, TimeUnit.MILLISECONDS);
        Waiting.upTo(timeoutMillis, ended::await);
        // Calls that are still pending have their replies queued behind a blocked thread. Expire them now.
        List.copyOf(timer.getQueue()).forEach(Runnable::run);
        timer.shutdownNow();
    }
}
