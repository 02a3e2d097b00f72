package dev.coracle.transport.http;

import dev.coracle.node.transport.DaemonThreadFactory;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;

/** Creates the transport's named daemon threads. */
final class TransportThreadFactory {
    private TransportThreadFactory() {}

    /**
     * Creates a group of NIO event loops. This method uses {@code NioEventLoopGroup}, which Netty 4.2 deprecates,
     * because many applications use Netty 4.1, which lacks the replacement.
     */
    @SuppressWarnings("deprecation")
    static EventLoopGroup eventLoops(String name, int threads) {
        return new NioEventLoopGroup(threads, DaemonThreadFactory.named(name));
    }
}
