package dev.coracle.etcd.internal.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;

/** The way back for one response, in HTTP/1.1 or HTTP/2. Whatever ends it, the link then calls {@link Exchange#onClosed}. */
interface Link {
    /** Tells a client that has asked that it may send its body. */
    void sendContinue();

    /** Begins the response. Without a {@code Content-Length} it is a stream. */
    void sendHead(HttpResponseStatus status, HttpHeaders headers);

    /** Sends and releases a piece of the body. In a stream of HTTP/1.1, it is one chunk. */
    ChannelFuture send(ByteBuf content, boolean last);

    /** A number that stays the same while the client takes nothing, and nothing more is sent. */
    long progress();

    /** Ends the exchange at once, and drops what is queued for it. */
    void reset();
}
