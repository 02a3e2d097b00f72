package dev.coracle.etcd.internal.port;

import dev.coracle.etcd.internal.http.JsonApiGateway;
import dev.coracle.transport.tcp.internal.tls.TlsConnectionMonitor;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.group.ChannelGroup;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether a connection accepted by the gRPC server uses HTTP/2 or HTTP/1.1, and configures its pipeline
 * accordingly. With TLS, a client that offers {@code h2} gets HTTP/2, because some gRPC clients offer HTTP/1.1 as well.
 */
final class HttpVersionDetector {
    static final long HANDSHAKE_SECONDS = 10;

    /**
     * The TCP keepalive options, in seconds. HTTP/1.1 has no pings, so TCP must detect a client that dies during a
     * watch.
     */
    private static final Map<String, Integer> KEEP_ALIVE = Map.of("TCP_KEEPIDLE", 60, "TCP_KEEPINTERVAL", 5);

    private static final String HTTP2_PREFACE = "PRI";

    private final JsonApiGateway gateway;
    private final ChannelGroup http1;

    /**
     * Creates a protocol detector.
     *
     * @param http1 collects the HTTP/1.1 connections, which gRPC does not close
     */
    HttpVersionDetector(JsonApiGateway gateway, ChannelGroup http1) {
        this.gateway = gateway;
        this.http1 = http1;
    }

    /**
     * Returns the Netty handler that detects a new connection's protocol. It must be first in the pipeline. For an
     * encrypted connection, the caller must add a {@link TlsConnectionMonitor#installer} after it.
     */
    ChannelHandler detector(boolean encrypted) {
        return encrypted ? new BeforeTls() : new ByFirstBytes();
    }

    /** Replaces a handler, and all handlers after it, with the HTTP/1.1 handlers. */
    private void switchToHttp1(ChannelHandlerContext context) {
        ChannelPipeline pipeline = context.pipeline();
        while (!context.equals(pipeline.lastContext())) {
            pipeline.removeLast();
        }
        keepAlive(context.channel().config());
        gateway.serveHttp1(pipeline);
        http1.add(context.channel());
        pipeline.remove(context.handler());
    }

    /**
     * Enables TCP keepalive. The options are looked up by name, because some operating systems lack them, and some Java
     * runtimes lack their module.
     */
    @SuppressWarnings("unchecked") // All options in KEEP_ALIVE have Integer values.
    private static void keepAlive(ChannelConfig config) {
        config.setOption(ChannelOption.SO_KEEPALIVE, true);
        for (ChannelOption<?> option : config.getOptions().keySet()) {
            Integer seconds = KEEP_ALIVE.get(option.name());
            if (seconds != null) {
                config.setOption((ChannelOption<Integer>) option, seconds);
            }
        }
    }

    /**
     * Detects HTTP/2 or HTTP/1.1 from the client's first bytes. It removes gRPC's handler until the protocol is known,
     * because gRPC would immediately send HTTP/2 frames even to an HTTP/1.1 client.
     */
    private final class ByFirstBytes extends ByteToMessageDecoder {
        private @Nullable ChannelHandler grpc;
        private @Nullable Future<?> timeout;

        @Override
        public void handlerAdded(ChannelHandlerContext context) {
            // Remove gRPC's channel initializer from the pipeline before it runs. It is added again if the client turns
            // out to use HTTP/2.
            grpc = context.pipeline().removeLast();
            timeout = context.executor().schedule(() -> close(context), HANDSHAKE_SECONDS, TimeUnit.SECONDS);
        }

        private void close(ChannelHandlerContext context) {
            var unused = context.close();
        }

        @Override
        protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
            if (in.readableBytes() < HTTP2_PREFACE.length()) {
                return;
            }
            if (in.toString(in.readerIndex(), HTTP2_PREFACE.length(), StandardCharsets.US_ASCII)
                    .equals(HTTP2_PREFACE)) {
                context.pipeline()
                        .addLast(new Admission(), Objects.requireNonNull(grpc))
                        .remove(this);
            } else {
                switchToHttp1(context);
            }
        }

        @Override
        protected void handlerRemoved0(ChannelHandlerContext context) {
            Objects.requireNonNull(timeout).cancel(false);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            close(context);
        }
    }

    /**
     * The first handler of a connection that may use TLS. When the channel becomes active, this handler lets gRPC add
     * its TLS handler, and then inserts the handler that detects the protocol.
     */
    private final class BeforeTls extends ChannelInboundHandlerAdapter {
        @Override
        public void channelActive(ChannelHandlerContext context) {
            context.fireChannelActive();
            ChannelHandlerContext guard = context.pipeline().context(TlsConnectionMonitor.class);
            if (guard == null) {
                // The pipeline has no TlsConnectionMonitor handler, which means that the server does not use TLS.
                context.pipeline().replace(this, null, new Admission());
            } else {
                // Insert the Admission handler directly after the TLS handlers. It must not miss any data, and a single
                // read may contain both the end of the TLS handshake and the first HTTP/2 frames.
                context.pipeline().addAfter(guard.name(), null, new Admission()).remove(this);
            }
        }
    }

    /**
     * A handler that switches a connection to HTTP/1.1 if the TLS handshake did not select HTTP/2. If the connection
     * does use HTTP/2, this handler registers it with the JSON gateway just before gRPC receives the first bytes.
     */
    private final class Admission extends ChannelInboundHandlerAdapter {
        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
                String protocol = context.pipeline().get(SslHandler.class).applicationProtocol();
                if (protocol == null || protocol.startsWith("http/")) {
                    switchToHttp1(context);
                    return;
                }
            }
            context.fireUserEventTriggered(event);
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            Http2ConnectionHandler connection = context.pipeline().get(Http2ConnectionHandler.class);
            if (connection != null) {
                gateway.serveHttp2(connection);
                context.pipeline().remove(this);
            }
            context.fireChannelRead(message);
        }
    }
}
