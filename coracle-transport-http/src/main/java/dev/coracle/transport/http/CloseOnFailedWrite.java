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
     * Installs one instance of this handler at each end of a channel's pipeline, which must already contain all other
     * handlers. The two instances detect both an encoder's failure and a failed write of one of the encoder's buffers.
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
