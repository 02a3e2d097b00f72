package dev.coracle.etcd.internal.http;

import dev.coracle.etcd.internal.call.ClientConnectionState;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the requests of one HTTP/1.1 connection, one at a time. Confined to its event loop. */
final class Http1Connection extends ChannelDuplexHandler {
    private static final Logger LOG = LoggerFactory.getLogger(Http1Connection.class);

    /**
     * The time, in ticks of about a second, after which an idle connection is closed. It is longer than a minute, so
     * that a connection stays open between two metrics scrapes.
     */
    private static final int IDLE_TICKS = 75;

    /**
     * The time, in ticks of about a second, for which the rest of a refused request is read and discarded. Closing the
     * connection earlier could reset it before the client has received the error.
     */
    private static final int LINGER_TICKS = 5;

    /**
     * The maximum time, in ticks of about a second, that a pipelined request may wait for the previous response. The
     * limit is needed because reading is paused during the wait, so the server would not notice a client's disconnect.
     */
    private static final int PIPELINE_TICKS = 30;

    private final JsonApiGateway gateway;
    private final ClientConnectionState connection;

    /** The pipelined data received after the request that is being served. Reading pauses while this is not empty. */
    private final Deque<HttpObject> waiting = new ArrayDeque<>(2);

    private @Nullable HttpToGrpcCallAdapter exchange;

    /** Whether a request has been partly received. */
    private boolean receiving;

    /** Whether the connection is closing, so that no further request is served. */
    private boolean closing;

    /**
     * How long the connection has been in its current waiting state, in ticks of about a second. The state is one of
     * three: idle, discarding the rest of a refused request, or holding a pipelined request until the previous response
     * is complete.
     */
    private int ticks;

    Http1Connection(JsonApiGateway gateway, ClientConnectionState connection) {
        this.gateway = gateway;
        this.connection = connection;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        Future<?> timer = gateway.everyTick(context, () -> onTick(context));
        context.channel().closeFuture().addListener(closed -> timer.cancel(false));
    }

    private void onTick(ChannelHandlerContext context) {
        if (exchange == null) {
            if (++ticks >= (closing ? LINGER_TICKS : IDLE_TICKS)) {
                var unused = context.close();
            }
        } else if (!waiting.isEmpty() && ++ticks >= PIPELINE_TICKS) {
            closing = true;
            proceed(context);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof HttpObject part) {
            waiting.addLast(part);
            proceed(context);
        } else {
            ReferenceCountUtil.release(message);
        }
    }

    private void proceed(ChannelHandlerContext context) {
        while (!waiting.isEmpty() && (exchange == null || receiving || closing)) {
            HttpObject part = waiting.removeFirst();
            try {
                if (receiving || !closing) {
                    handle(context, part);
                }
            } finally {
                ReferenceCountUtil.release(part);
            }
        }
        context.channel().config().setAutoRead(waiting.isEmpty());
    }

    private void handle(ChannelHandlerContext context, HttpObject part) {
        Throwable failure = part.decoderResult().cause();
        if (part instanceof HttpRequest request) {
            receiving = true;
            closing = !HttpUtil.isKeepAlive(request);
            ticks = 0;
            exchange = new HttpToGrpcCallAdapter(
                    gateway, context, connection, new Reply(context, request.protocolVersion()));
            if (failure == null) {
                gateway.begin(exchange, request.method().name(), request.uri(), request.headers()::get);
            }
        }
        if (failure == null && part instanceof LastHttpContent) {
            receiving = false;
        }
        if (exchange == null) {
            maybeClose(context);
        } else if (failure != null) {
            exchange.refuse(
                    failure instanceof TooLongFrameException
                            ? HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE
                            : HttpResponseStatus.BAD_REQUEST,
                    Status.INVALID_ARGUMENT.withDescription("the request is not valid HTTP: " + failure.getMessage()));
        } else if (part instanceof HttpContent piece) {
            exchange.onContent(piece.content());
            if (!receiving) {
                exchange.onReceived();
            }
        }
    }

    private void endExchange() {
        if (exchange != null) {
            exchange.onClosed();
            exchange = null;
            ticks = 0;
        }
    }

    private void maybeClose(ChannelHandlerContext context) {
        if (closing && !receiving && exchange == null) {
            var unused = context.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        closing = true;
        receiving = false;
        endExchange();
        proceed(context);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
            LOG.error("a connection of etcd's API failed unexpectedly", cause);
        }
        var unused = context.close();
    }

    /** Closes the connection when the server shuts down. A response in progress is completed first. */
    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
        closing = true;
        context.channel().closeFuture().addListener(closed -> promise.trySuccess());
        if (exchange == null) {
            var unused = context.close();
        }
    }

    /**
     * Discards writes from the handlers that follow this one in the pipeline. The only such writes come from gRPC, when
     * it gives up waiting for HTTP/2 on a TLS connection, and they must not reach an HTTP/1.1 client.
     */
    @Override
    public void write(ChannelHandlerContext context, Object command, ChannelPromise promise) {
        promise.trySuccess();
    }

    private final class Reply implements HttpResponseSender {
        private final ChannelHandlerContext context;
        private final HttpVersion version;

        Reply(ChannelHandlerContext context, HttpVersion version) {
            this.context = context;
            this.version = version.equals(HttpVersion.HTTP_1_0) ? version : HttpVersion.HTTP_1_1;
        }

        @Override
        public void sendContinue() {
            var unused = context.writeAndFlush(new DefaultFullHttpResponse(version, HttpResponseStatus.CONTINUE));
        }

        @Override
        public void sendHead(HttpResponseStatus status, HttpHeaders headers) {
            HttpResponse head = new DefaultHttpResponse(version, status, headers);
            boolean streamed = !headers.contains(HttpHeaderNames.CONTENT_LENGTH);
            boolean chunked = streamed && version.equals(HttpVersion.HTTP_1_1);
            closing |= receiving || (streamed && !chunked);
            HttpUtil.setTransferEncodingChunked(head, chunked);
            if (closing || version.equals(HttpVersion.HTTP_1_0)) {
                headers.set(HttpHeaderNames.CONNECTION, closing ? HttpHeaderValues.CLOSE : HttpHeaderValues.KEEP_ALIVE);
            }
            var unused = context.write(head);
        }

        @Override
        public ChannelFuture send(ByteBuf content, boolean last) {
            if (!last) {
                return context.writeAndFlush(new DefaultHttpContent(content));
            }
            // Finish this request in a separate event loop task. The write listener may run immediately, and would
            // otherwise start the next request while the current request's handler is still on the stack.
            return context.writeAndFlush(new DefaultLastHttpContent(content))
                    .addListener(written -> context.executor().execute(() -> {
                        closing |= !written.isSuccess();
                        endExchange();
                        maybeClose(context);
                        proceed(context);
                    }));
        }

        @Override
        public long progress() {
            ChannelOutboundBuffer queue = context.channel().unsafe().outboundBuffer();
            return queue == null ? 0 : queue.totalPendingWriteBytes() - queue.currentProgress();
        }

        @Override
        public void reset() {
            // Close from the front of the pipeline, because the TLS handler would first wait for the client to read its
            // closing alert.
            var unused = context.pipeline().firstContext().close();
        }
    }
}
