package dev.coracle.transport.http;

import static dev.coracle.transport.http.Outcomes.ignore;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/**
 * Closes a connection when a write fails. Netty keeps the connection open after an out-of-memory failure, and the
 * receiver would then misread the following bytes as the missing ones.
 */
final class CloseOnFailedWrite extends ChannelOutboundHandlerAdapter {
    private CloseOnFailedWrite() {}

    /**
     * Adds one instance of this handler at each end of a channel's pipeline. All other handlers must have been added
     * before. The instance at the application's end detects a failure of an encoder. The instance at the socket's end
     * detects a failed write of any buffer that an encoder produces.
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
