package dev.coracle.transport.grpc.internal.frames;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.util.ArrayDeque;
import java.util.Queue;

/** Holds writes back while the socket is full, because Netty would copy all of them to direct memory. */
final class WriteThrottle extends ChannelDuplexHandler {
    private record Write(Object message, ChannelPromise promise) {}

    private final Queue<Write> waiting = new ArrayDeque<>();

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        waiting.add(new Write(message, promise));
    }

    @Override
    public void flush(ChannelHandlerContext context) {
        // A closed channel fails the writes.
        while (!waiting.isEmpty()
                && (context.channel().isWritable() || !context.channel().isActive())) {
            Write next = waiting.remove();
            var unused = context.write(next.message, next.promise);
        }
        context.flush();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (context.channel().isWritable()) {
            flush(context);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        flush(context);
        context.fireChannelInactive();
    }
}
