package dev.coracle.etcd.internal.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;

/**
 * Sends one response over HTTP/1.1 or HTTP/2. An implementation calls {@link HttpToGrpcCallAdapter#onClosed} when the response has
 * ended, whether it succeeded or failed.
 */
interface HttpResponseSender {
    /** Sends {@code 100 Continue} to a client that is waiting to send its body. */
    void sendContinue();

    /** Sends the response's status and headers. A response without a {@code Content-Length} is streamed. */
    void sendHead(HttpResponseStatus status, HttpHeaders headers);

    /** Sends part of the body, and releases its buffer. In a streamed HTTP/1.1 response, each part is one chunk. */
    ChannelFuture send(ByteBuf content, boolean last);

    /**
     * Returns a counter that changes whenever response data is sent or the client reads some. It is used to detect a
     * client that has stopped reading.
     */
    long progress();

    /** Ends the exchange immediately, and discards its queued data. */
    void reset();
}
