package dev.coracle.transport.http;

import static dev.coracle.transport.http.NettyFutureUtils.ignore;

import dev.coracle.node.transport.AsyncDnsResolver;
import dev.coracle.node.transport.CertificateHostVerifier;
import dev.coracle.node.transport.HostPort;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.resolver.NoopAddressResolverGroup;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * An outgoing HTTP connection to a peer, which passes the responses to its subclass. All methods run on the event loop.
 */
abstract class ClientConnection extends ChannelInboundHandlerAdapter {
    static final int CHUNK_BYTES = 64 << 10;
    static final WriteBufferWaterMark WATER_MARK = new WriteBufferWaterMark(128 << 10, 256 << 10);

    private static final int CONNECT_TIMEOUT_MILLIS = 2_000;
    private static final int MOST_HEADER_BYTES = 16 << 10;
    private static final String USER_AGENT = "coracle";

    final TransportContext context;
    final HostPort address;
    private @Nullable Channel channel;
    private @Nullable CompletableFuture<List<InetAddress>> lookup;
    private boolean over;

    /** Whether the current response is an informational (1xx) one, which precedes the real response. */
    private boolean provisional;

    ClientConnection(TransportContext context, HostPort address) {
        this.context = context;
        this.address = address;
    }

    /** Returns the size limits for decoding HTTP requests and responses. */
    static HttpDecoderConfig decoderConfig() {
        return new HttpDecoderConfig().setMaxHeaderSize(MOST_HEADER_BYTES).setMaxChunkSize(CHUNK_BYTES);
    }

    /** Starts connecting. Either {@link #onOpen} or {@link #onEnd} is called later. */
    final void open() {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(address.host());
        if (literal != null) {
            resolved(List.of(literal));
        } else {
            lookup = AsyncDnsResolver.SYSTEM.find(address.host());
            var unused = lookup.thenAccept(found -> context.run(() -> resolved(found)));
        }
    }

    private void resolved(List<InetAddress> found) {
        if (found.isEmpty()) {
            end("unknown host " + address.host());
        } else {
            connect(new InetSocketAddress(found.get(0), address.port()));
        }
    }

    private void connect(InetSocketAddress target) {
        if (over) {
            return;
        }
        ChannelFuture connecting = new Bootstrap()
                .group(context.loop)
                .channel(NioSocketChannel.class)
                .resolver(NoopAddressResolverGroup.INSTANCE)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.SO_KEEPALIVE, true)
                .option(ChannelOption.WRITE_BUFFER_WATER_MARK, WATER_MARK)
                .handler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel fresh) {
                        initialize(fresh);
                    }
                })
                .connect(target);
        channel = connecting.channel();
        ignore(connecting.addListener(future -> {
            if (!future.isSuccess()) {
                end("cannot connect: " + reason(future.cause()));
            }
        }));
    }

    private void initialize(Channel fresh) {
        SslContext tls = context.config.clientTls;
        if (tls != null) {
            SslHandler handler = tls.newHandler(fresh.alloc(), address.host(), address.port());
            handler.setHandshakeTimeout(context.config.handshakeTimeout.toNanos(), TimeUnit.NANOSECONDS);
            fresh.pipeline().addLast(handler);
            if (!address.hasStandardHost() && CertificateHostVerifier.takeOver(handler.engine())) {
                ignore(handler.handshakeFuture().addListener(done -> {
                    if (done.isSuccess()) {
                        verifyHost(fresh.pipeline().context(handler), handler);
                    }
                }));
            }
        }
        fresh.pipeline().addLast(new HttpClientCodec(decoderConfig(), false, false), this);
        CloseOnFailedWrite.guard(fresh);
    }

    private void verifyHost(ChannelHandlerContext tls, SslHandler handler) {
        try {
            CertificateHostVerifier.verify(handler.engine().getSession(), address.host());
        } catch (SSLHandshakeException e) {
            // Close the socket directly. Closing through the TLS handler would first send the request that the handler
            // has buffered.
            ignore(tls.close());
            end(reason(e));
        }
    }

    /** Called when the connection has been established, so that a request can be sent. */
    abstract void onOpen(Channel open);

    /** Called when a response's status and headers have arrived. */
    abstract void onAnswer(HttpResponse head);

    /** Called with part of a response's body. The buffer is valid only during the call. */
    abstract void onBody(ByteBuf bytes);

    /** Called when a response is complete. */
    abstract void onAnswerEnd();

    /** Called when all currently available input has been read. */
    void onReadComplete() {}

    /** Called when the connection's write buffer has become full, or has space again. */
    void onWritabilityChanged() {}

    /** Called once when the connection has ended, unless it was ended by {@link #close}. */
    abstract void onEnd(String trouble);

    /** Closes the connection, and passes the given reason to {@link #onEnd}. */
    final void end(String trouble) {
        if (!over) {
            close();
            onEnd(trouble);
        }
    }

    /** Closes the connection without any further callbacks. */
    final void close() {
        over = true;
        if (lookup != null) {
            lookup.cancel(false);
        }
        if (channel != null) {
            ignore(channel.close());
        }
    }

    final boolean isOver() {
        return over;
    }

    final @Nullable Channel channel() {
        return channel;
    }

    /** Creates a GET request with the headers that Go's client sends. */
    final HttpRequest get(String path) {
        return request(HttpMethod.GET, path);
    }

    /**
     * Creates a POST request.
     *
     * @param length the length of the body, or -1 for chunked encoding
     */
    final HttpRequest post(String path, String contentType, long length) {
        HttpRequest request = request(HttpMethod.POST, path);
        if (length < 0) {
            request.headers().set("Transfer-Encoding", "chunked");
        } else {
            request.headers().set("Content-Length", Long.toString(length));
        }
        request.headers().set("Content-Type", contentType);
        return request;
    }

    private HttpRequest request(HttpMethod method, String path) {
        HttpRequest request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, method, path);
        request.headers().set("Host", address.toString()).set("User-Agent", USER_AGENT);
        return request;
    }

    /** Adds the headers that identify this node and its cluster to a request. */
    final HttpRequest signed(HttpRequest request, @Nullable Long receiver) {
        HttpHeaders headers = request.headers();
        headers.set(RaftHttpProtocol.CLUSTER_ID, RaftHttpProtocol.hex(context.config.clusterId));
        headers.set(RaftHttpProtocol.MIN_CLUSTER_VERSION, RaftHttpProtocol.LEAST_VERSION);
        if (!context.config.advertisedUrls.isEmpty()) {
            headers.set(RaftHttpProtocol.PEER_URLS, String.join(",", context.config.advertisedUrls));
        }
        if (receiver != null) {
            headers.set(RaftHttpProtocol.RAFT_TO, RaftHttpProtocol.hex(receiver));
        }
        headers.set(RaftHttpProtocol.SERVER_FROM, RaftHttpProtocol.hex(context.config.id));
        headers.set(RaftHttpProtocol.SERVER_VERSION, RaftHttpProtocol.VERSION);
        return request;
    }

    @Override
    public final void channelActive(ChannelHandlerContext ctx) {
        if (!over) {
            onOpen(ctx.channel());
        }
    }

    @Override
    public final void channelRead(ChannelHandlerContext ctx, Object message) {
        try {
            if (!over) {
                onObject((HttpObject) message);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    private void onObject(HttpObject object) {
        if (object.decoderResult().isFailure()) {
            end("its response is not valid HTTP: "
                    + reason(object.decoderResult().cause()));
            return;
        }
        if (object instanceof HttpResponse head) {
            provisional = head.status().codeClass() == HttpStatusClass.INFORMATIONAL;
            if (!provisional) {
                onAnswer(head);
            }
        }
        if (object instanceof HttpContent content && !provisional && !over) {
            if (content.content().isReadable()) {
                onBody(content.content());
            }
            if (object instanceof LastHttpContent && !over) {
                onAnswerEnd();
            }
        }
    }

    @Override
    public final void channelReadComplete(ChannelHandlerContext ctx) {
        if (!over) {
            onReadComplete();
        }
    }

    @Override
    public final void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (!over) {
            onWritabilityChanged();
        }
    }

    @Override
    public final void channelInactive(ChannelHandlerContext ctx) {
        end("the connection ended");
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        end(reason(cause));
    }

    static String reason(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof DecoderException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
    }
}
