package dev.coracle.etcd.internal.http;

import dev.coracle.etcd.internal.call.ClientConnectionState;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Locale;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Intercepts the plain HTTP (non-gRPC) requests on an HTTP/2 connection, and passes them to the JSON gateway. Such
 * requests occur because curl and Prometheus offer HTTP/2 during the TLS handshake, where they cannot be told apart
 * from gRPC clients. Confined to the connection's event loop.
 */
final class Http2RequestInterceptor extends Http2FrameListenerDecorator {
    /**
     * The maximum number of open HTTP/2 streams per connection. The server's limit on concurrent calls does not bound
     * the streams. A refused request does not count as a call, but its stream stays open until the client has read the
     * error.
     */
    private static final int MAX_STREAMS = 1024;

    private static final long LINGER_SECONDS = 5;

    private final JsonApiGateway gateway;
    private final Http2ConnectionHandler handler;
    private final ClientConnectionState connection;
    private final Http2Connection.PropertyKey key;
    private int streams;

    Http2RequestInterceptor(JsonApiGateway gateway, Http2ConnectionHandler handler, ClientConnectionState connection) {
        super(handler.decoder().frameListener());
        this.gateway = gateway;
        this.handler = handler;
        this.connection = connection;
        key = handler.connection().newKey();
        handler.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                Reply reply = stream.removeProperty(key);
                if (reply != null) {
                    streams--;
                    reply.onClosed();
                }
            }
        });
    }

    private @Nullable Reply find(int id) {
        Http2Stream stream = handler.connection().stream(id);
        return stream == null ? null : stream.getProperty(key);
    }

    @Override
    public void onHeadersRead(
            ChannelHandlerContext context,
            int id,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean last)
            throws Http2Exception {
        Reply reply = find(id);
        if (reply == null) {
            if (isForGrpc(headers)) {
                super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, last);
                return;
            } else if (streams >= MAX_STREAMS) {
                var unused = handler.resetStream(context, id, Http2Error.REFUSED_STREAM.code(), context.newPromise());
                return;
            }
            reply = new Reply(context, handler.connection().stream(id));
            reply.stream.setProperty(key, reply);
            streams++;
            gateway.begin(
                    reply.exchange, headers.method().toString(), headers.path().toString(), headers::get);
        }
        if (last) {
            reply.exchange.onReceived();
        }
    }

    /**
     * Checks whether a headers frame belongs to gRPC. That includes frames that do not start a request, such as
     * trailers.
     */
    private static boolean isForGrpc(Http2Headers headers) {
        return headers.method() == null
                || headers.path() == null
                || String.valueOf(headers.get(HttpHeaderNames.CONTENT_TYPE))
                        .toLowerCase(Locale.ROOT)
                        .startsWith("application/grpc");
    }

    @Override
    public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
            throws Http2Exception {
        Reply reply = find(id);
        if (reply == null) {
            return super.onDataRead(context, id, data, padding, last);
        }
        reply.exchange.onContent(data);
        if (last) {
            reply.exchange.onReceived();
        }
        return data.readableBytes() + padding;
    }

    @Override
    public void onWindowUpdateRead(ChannelHandlerContext context, int id, int increment) throws Http2Exception {
        Reply reply = find(id);
        if (reply != null) {
            reply.grantedBytes += increment;
        }
        super.onWindowUpdateRead(context, id, increment);
    }

    private final class Reply implements HttpResponseSender {
        private final ChannelHandlerContext context;
        private final Http2Stream stream;
        private final HttpToGrpcCallAdapter exchange;
        private long grantedBytes;
        private @Nullable Future<?> lingering;

        Reply(ChannelHandlerContext context, Http2Stream stream) {
            this.context = context;
            this.stream = stream;
            exchange = new HttpToGrpcCallAdapter(gateway, context, connection, this);
        }

        @Override
        public void sendContinue() {
            sendHeaders(new DefaultHttp2Headers().status(HttpResponseStatus.CONTINUE.codeAsText()));
        }

        @Override
        public void sendHead(HttpResponseStatus status, HttpHeaders headers) {
            Http2Headers head = new DefaultHttp2Headers().status(status.codeAsText());
            headers.forEach(header -> head.add(header.getKey(), header.getValue()));
            sendHeaders(head);
        }

        private void sendHeaders(Http2Headers head) {
            var unused = handler.encoder().writeHeaders(context, stream.id(), head, 0, false, context.newPromise());
        }

        @Override
        public ChannelFuture send(ByteBuf content, boolean last) {
            ChannelFuture written =
                    handler.encoder().writeData(context, stream.id(), content, 0, last, context.newPromise());
            if (last) {
                written.addListener(done -> context.executor().execute(this::linger));
            }
            handler.flush(context);
            return written;
        }

        /**
         * Ends the request's processing. If the client is still sending, its HTTP/2 stream is reset after a delay,
         * because an immediate reset would make curl discard the response.
         */
        private void linger() {
            exchange.onClosed();
            if (stream.state() != Http2Stream.State.CLOSED) {
                lingering =
                        context.executor().schedule(() -> end(Http2Error.NO_ERROR), LINGER_SECONDS, TimeUnit.SECONDS);
            }
        }

        private void onClosed() {
            exchange.onClosed();
            if (lingering != null) {
                lingering.cancel(false);
            }
        }

        @Override
        public long progress() {
            return grantedBytes - handler.encoder().flowController().windowSize(stream);
        }

        @Override
        public void reset() {
            end(Http2Error.INTERNAL_ERROR);
        }

        private void end(Http2Error error) {
            if (stream.state() != Http2Stream.State.CLOSED) {
                var unused = handler.resetStream(context, stream.id(), error.code(), context.newPromise());
                // Close the stream immediately. Netty would otherwise keep the stream's queued responses in memory
                // until the RST_STREAM frame has been written to the socket.
                handler.closeStream(stream, context.newSucceededFuture());
                handler.flush(context);
            }
        }
    }
}
