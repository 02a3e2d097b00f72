package dev.coracle.transport.http;

import static dev.coracle.transport.http.NettyFutureUtils.ignore;

import dev.coracle.codec.CodecException;
import dev.coracle.node.transport.ConnectionLimit;
import dev.coracle.transport.http.HttpResponseFactory.Signature;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An incoming HTTP connection. Requests are handled sequentially: the next one is read only after the current one has a
 * response, and a body is read only on demand. All methods run on the event loop.
 */
final class ServerConnection extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(HttpTransport.class);

    /** How long a connection may be idle between requests. The value is taken from etcd. */
    private static final Duration IDLE = Duration.ofMinutes(5);

    private final TransportContext context;
    private final HttpServer server;
    private final Channel channel;
    final ConnectionLimit.Place place;

    /** The handler of the current request, or {@code null} before a request and after its response. */
    private @Nullable RequestBodyHandler exchange;

    /** The future for writing the current request's response, or {@code null} if there is no response yet. */
    private @Nullable ChannelFuture answer;

    private boolean requestEnded;
    private boolean staysOpen;

    /** The stream that this connection carries, or {@code null} if none was requested. */
    private @Nullable StreamWriter stream;

    private @Nullable Future<?> deadline;

    /** Whether this connection has asked Netty to read, and has not received any input since. */
    private boolean wanting;

    ServerConnection(TransportContext context, HttpServer server, Channel channel, ConnectionLimit.Place place) {
        this.context = context;
        this.server = server;
        this.channel = channel;
        this.place = place;
    }

    /** Returns the peer's address and TLS session. */
    Connection connection() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        return new Connection(
                channel.remoteAddress(), tls == null ? null : tls.engine().getSession());
    }

    boolean isOpen() {
        return channel.isActive();
    }

    /** Reads more input, and closes the connection if none arrives within the given time. */
    void more(Duration limit) {
        closeAfter(limit);
        read();
    }

    private void closeAfter(Duration limit) {
        clearDeadline();
        deadline = context.later(
                () -> {
                    LOG.debug("closing the connection from {}: no data was received", channel.remoteAddress());
                    ignore(channel.close());
                },
                limit.toNanos());
    }

    private void read() {
        wanting = true;
        channel.read();
    }

    /** Reads more input, and closes the connection if none arrives within the configured {@code silenceTimeout}. */
    void more() {
        more(context.config.silenceTimeout);
    }

    private void clearDeadline() {
        if (deadline != null) {
            deadline.cancel(false);
            deadline = null;
        }
    }

    /** Sends the response to the current request. */
    void answer(FullHttpResponse response) {
        if (answer != null || !isOpen()) {
            response.release();
            return;
        }
        if (!staysOpen) {
            response.headers().set("Connection", "close");
        }
        answer = channel.writeAndFlush(response);
        over();
        if (requestEnded) {
            nextRequest();
        } else {
            // Read and discard the rest of the request. Closing a socket with unread input resets the connection, which
            // could lose the response.
            more();
        }
    }

    /** Sends an error response with the given status and message, and the cluster ID header. */
    void refuse(HttpResponseStatus status, String text) {
        answer(context.replies.error(status, text, Signature.CLUSTER));
    }

    /** Responds with status 500 and then closes the connection, as Go's HTTP server does. */
    void fail(String text) {
        staysOpen = false;
        refuse(HttpResponseStatus.INTERNAL_SERVER_ERROR, text);
    }

    /** Responds with an unbounded stream of messages. */
    void stream(StreamWriter writer) {
        exchange = null;
        if (isOpen()) {
            answer = channel.writeAndFlush(context.replies.stream());
            stream = writer;
            writer.attach(channel);
            // No more requests are expected on this connection. Keep reading only to detect when the peer closes it.
            read();
        }
    }

    private void nextRequest() {
        ChannelFuture last = answer;
        answer = null;
        if (last != null) {
            // Read the next request only after this response has been written, so that responses cannot pile up for a
            // caller that does not read.
            closeAfter(IDLE);
            ignore(last.addListener(written -> {
                if (staysOpen && written.isSuccess()) {
                    read();
                } else {
                    ignore(channel.close());
                }
            }));
        }
    }

    private void over() {
        if (exchange != null) {
            RequestBodyHandler ended = exchange;
            exchange = null;
            ended.onOver();
        }
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        more(context.config.handshakeTimeout);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        wanting = false;
        try {
            onObject((HttpObject) message);
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        if (wanting) {
            // Read again, because too few bytes have arrived to decode the next part of the request.
            channel.read();
        }
    }

    private void onObject(HttpObject object) {
        if (stream != null || object.decoderResult().isFailure()) {
            LOG.debug("closing the connection from {}: protocol violation", channel.remoteAddress());
            ignore(channel.close());
        } else if (object instanceof HttpRequest request) {
            place.spoke();
            requestEnded = false;
            staysOpen = HttpUtil.isKeepAlive(request);
            exchange = server.open(request, this);
            if (exchange != null) {
                more();
            }
        } else if (answer != null) {
            onSurplus(object instanceof LastHttpContent);
        } else if (exchange != null && object instanceof HttpContent content) {
            onBody(exchange, content);
        }
    }

    /**
     * Discards request body data that arrives after the response was sent. Such data does not reset the read timeout.
     */
    private void onSurplus(boolean last) {
        if (last) {
            requestEnded = true;
            nextRequest();
        } else {
            read();
        }
    }

    private void onBody(RequestBodyHandler current, HttpContent content) {
        clearDeadline();
        requestEnded = content instanceof LastHttpContent;
        try {
            current.onBody(content.content(), requestEnded);
        } catch (CodecException e) {
            refuse(HttpResponseStatus.BAD_REQUEST, String.valueOf(e.getMessage()));
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (stream != null) {
            stream.writabilityChanged(channel);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        clearDeadline();
        over();
        if (stream != null) {
            stream.detached(channel);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if (cause.getCause() instanceof SSLException failure) {
            server.logTlsFailure(channel, failure);
        }
        LOG.debug("closing the connection from {}: {}", channel.remoteAddress(), cause.toString());
        ignore(channel.close());
    }
}
