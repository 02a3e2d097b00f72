package dev.coracle.transport.http;

import static dev.coracle.transport.http.NettyFutureUtils.ignore;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/**
 * Closes a connection when a write fails. By default, Netty keeps the connection open if a write runs out of memory.
 * The receiver would then get a stream with a gap, and misread the bytes after it.
 */
final class CloseOnFailedWrite extends ChannelOutboundHandlerAdapter {
    private CloseOnFailedWrite() {}

    /**
     * Installs this handler at both ends of a channel's pipeline. Call this after all other handlers have been added.
     * The instance nearest the application detects exceptions from encoders. The instance nearest the socket detects a
     * failed write of any buffer that an encoder produces.
     */
    static void guard(Channel channel) {
        channel.pipeline().addFirst(new CloseOnFailedWrite()).addLast(new CloseOnFailedWrite());
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        ignore(context.write(message, promise.unvoid().addListener(written -> {
            if (!written.isSuccess()) {
                ignore(context.close());
            }
        })));
    }
}
