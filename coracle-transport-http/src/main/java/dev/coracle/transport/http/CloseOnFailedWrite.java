package dev.coracle.transport.http;

import static dev.coracle.transport.http.Outcomes.ignore;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/**
 * Closes a connection when a write fails. Netty leaves it open if it only lacks memory, and the receiver would take the
 * following bytes for the missing ones.
 */
final class CloseOnFailedWrite extends ChannelOutboundHandlerAdapter {
    private CloseOnFailedWrite() {}

    /** Guards a complete pipeline at both ends: an encoder can fail, and so can each of the pieces that it writes. */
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
