package dev.coracle.transport.http;

import dev.coracle.node.transport.DaemonThreads;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;

/** Creates the transport's named daemon threads. */
final class Threads {
    private Threads() {}

    /**
     * Creates NIO event loops. Netty 4.2 deprecates their class, but Netty 4.1, which many applications use, lacks the
     * replacement. Only this method refers to the class.
     */
    @SuppressWarnings("deprecation")
    static EventLoopGroup eventLoops(String name, int threads) {
        return new NioEventLoopGroup(threads, DaemonThreads.named(name));
    }
}
