package dev.coracle.transport.http;

import io.netty.util.concurrent.Future;

/** A helper for deliberately ignoring Netty's futures. */
final class NettyFutureUtils {
    private NettyFutureUtils() {}

    /**
     * Ignores the future of a Netty operation. This is safe because a failed operation closes the connection, and
     * closed connections are handled elsewhere.
     */
    static void ignore(Future<?> outcome) {}
}
