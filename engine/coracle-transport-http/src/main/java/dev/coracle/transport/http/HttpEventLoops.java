package dev.coracle.transport.http;

import dev.coracle.node.transport.DaemonThreadFactory;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.util.concurrent.TimeUnit;

/** Starts and stops the transport's event loops. */
final class HttpEventLoops {
    private HttpEventLoops() {}

    /**
     * Creates a group of NIO event loops. This method uses {@code NioEventLoopGroup}, which Netty 4.2 deprecates,
     * because many applications use Netty 4.1, which lacks the replacement.
     */
    @SuppressWarnings("deprecation")
    static EventLoopGroup start(String name, int threads) {
        EventLoopGroup group = new NioEventLoopGroup(threads, DaemonThreadFactory.named(name));
        group.forEach(loop -> ((SingleThreadEventExecutor) loop).addShutdownHook(() -> {}));
        return group;
    }

    /**
     * Closes the group's sockets and stops its threads. Without a shutdown hook and a quiet period, a loop of Netty 4.2
     * that is running a task may terminate without closing them.
     */
    static Future<?> shutDown(EventLoopGroup group, long timeoutMillis) {
        return group.shutdownGracefully(1, timeoutMillis * 1_000_000, TimeUnit.NANOSECONDS);
    }
}
