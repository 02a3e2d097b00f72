package dev.coracle.transport.tcp.internal.support;

import dev.coracle.node.transport.DaemonThreadFactory;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Starts and stops groups of NIO event loops.
 *
 * <p>If a loop of Netty 4.2 is shut down while it runs a task, it may terminate without closing its sockets. A shutdown
 * hook and a quiet period above zero together force one more iteration, which closes them.
 */
public final class EventLoops {
    private EventLoops() {}

    /**
     * Creates a group, and starts its threads, so that a later connection does not depend on the process being able to
     * start one. Netty 4.2 deprecates {@code NioEventLoopGroup}, but many applications use Netty 4.1, which lacks the
     * replacement.
     */
    @SuppressWarnings("deprecation")
    public static EventLoopGroup start(String name, int threads) {
        EventLoopGroup group = new NioEventLoopGroup(threads, DaemonThreadFactory.named(name));
        // Adding the hook also starts the loop's thread.
        group.forEach(loop -> ((SingleThreadEventExecutor) loop).addShutdownHook(() -> {}));
        return group;
    }

    /** Closes the group's sockets and stops its threads. The future completes when the threads have terminated. */
    public static Future<?> shutDown(EventLoopGroup group, long timeoutMillis) {
        return group.shutdownGracefully(1, Math.max(1, timeoutMillis * 1_000_000), TimeUnit.NANOSECONDS);
    }
}
