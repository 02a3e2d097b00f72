package dev.coracle.examples.raftexample;

import dev.coracle.metrics.OriginGuard;
import dev.coracle.node.Failure;
import dev.coracle.node.transport.FileDescriptorCounter;
import dev.coracle.node.transport.HostPort;
import dev.coracle.raft.Bytes;
import dev.coracle.raft.ConfChangeType;
import dev.coracle.raft.RawNode;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.flow.FlowControlHandler;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP API of etcd's raftexample. PUT and GET write and read a key, which is the request's raw path. POST and
 * DELETE add and remove a member.
 *
 * <p>Responses match those of the original Go program byte for byte, except for generic headers. For failures that the
 * Go program does not report, this class uses additional status codes.
 */
final class KeyValueApi implements AutoCloseable {
    private static final String TEXT = "text/plain; charset=utf-8";
    private static final String BINARY = "application/octet-stream";
    private static final int LOOKED_AT_BYTES = 512;
    private static final char ESCAPE = 0x1b;

    /** The format of the HTTP {@code Date} header (RFC 9110 §5.6.7). */
    private static final DateTimeFormatter DATE = DateTimeFormatter.ofPattern(
                    "EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    private static final int MOST_LINE_BYTES = 1 << 20;
    private static final int MOST_CONNECTIONS = 1024;
    private static final int CLOSE_MILLIS = 1000;

    private final RaftexampleNode node;
    private final RaftexampleOptions options;
    private final String host;
    private final EventLoopGroup threads = new MultiThreadIoEventLoopGroup(2, NioIoHandler.newFactory());
    private final Channel port;
    private final AtomicInteger connections = new AtomicInteger();

    /** Counts the HTTP requests in progress, so that {@code close} can wait for them to finish. */
    private final Phaser open = new Phaser(1);

    KeyValueApi(RaftexampleNode node, RaftexampleOptions options) throws IOException {
        this.node = node;
        this.options = options;
        host = options.peerAddress().host();
        // Let HTTP connections use at most a quarter of the free file descriptors. The Raft port may use half of them,
        // and the log needs some too.
        int maxConnections = Math.min(MOST_CONNECTIONS, FileDescriptorCounter.free() / 4);
        var bound = new ServerBootstrap()
                .group(threads)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel accepted) {
                        if (connections.incrementAndGet() > maxConnections) {
                            ignore(accepted.close());
                        }
                        ignore(accepted.closeFuture().addListener(closed -> connections.decrementAndGet()));
                        accepted.config().setAutoRead(false);
                        accepted.pipeline()
                                .addLast(
                                        new HttpServerCodec(
                                                new HttpDecoderConfig().setMaxInitialLineLength(MOST_LINE_BYTES)),
                                        new HttpObjectAggregator(RaftexampleNode.MOST_ENTRY_BYTES),
                                        new FlowControlHandler(),
                                        new Requests());
                    }
                })
                .bind(
                        options.insecure
                                ? new InetSocketAddress(options.port)
                                : new InetSocketAddress(host, options.port))
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            ignore(threads.shutdownGracefully(0, 1, TimeUnit.SECONDS));
            throw new IOException(
                    "--port " + options.port + ": " + bound.cause().getMessage(), bound.cause());
        }
        port = bound.channel();
    }

    /** Stops accepting requests, and waits up to a second for the requests in progress. */
    @Override
    public void close() {
        ignore(port.close());
        try {
            int unused = open.awaitAdvanceInterruptibly(open.arrive(), CLOSE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            // Stop waiting. The requests that are still in progress get no response.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        boolean unused = threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(1, TimeUnit.SECONDS);
    }

    /** Handles the requests of one connection sequentially. */
    private final class Requests extends SimpleChannelInboundHandler<FullHttpRequest> {
        private boolean waiting = true;

        @Override
        public void channelActive(ChannelHandlerContext context) {
            context.read();
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            if (waiting) {
                context.read();
            }
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
            waiting = false;
            open.register();
            boolean staysOpen = HttpUtil.isKeepAlive(request);
            var unused = answer(request)
                    .whenComplete((response, failure) -> context.executor().execute(() -> {
                        FullHttpResponse sent = failure == null ? response : failed(failure);
                        if (!staysOpen) {
                            sent.headers().set("Connection", "close");
                        }
                        ignore(context.writeAndFlush(sent).addListener(written -> {
                            open.arriveAndDeregister();
                            // Read the next request only after this response has been written, so that responses cannot
                            // pile up for a client that does not read them.
                            if (staysOpen && written.isSuccess()) {
                                waiting = true;
                                context.read();
                            } else {
                                ignore(context.close());
                            }
                        }));
                    }));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            ignore(context.close());
        }
    }

    /**
     * Discards the future of a Netty operation. No check is needed, because a failed operation closes the connection.
     */
    private static void ignore(Future<?> ignored) {}

    private CompletableFuture<FullHttpResponse> answer(FullHttpRequest request) {
        Optional<String> otherHost =
                options.insecure ? Optional.empty() : OriginGuard.hostRefusal(host, request.headers()::get);
        Optional<String> refusal =
                otherHost.or(() -> OriginGuard.refusal(request.method().name(), request.headers()::get));
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(error(HttpResponseStatus.FORBIDDEN, refusal.get()));
        }
        byte[] target = request.uri().getBytes(StandardCharsets.ISO_8859_1);
        byte[] body = ByteBufUtil.getBytes(request.content());
        return switch (request.method().name()) {
            case "PUT" -> put(target, body);
            case "GET" -> get(Bytes.of(target));
            case "POST" -> add(request.uri(), body);
            case "DELETE" -> remove(request.uri());
            default -> CompletableFuture.completedFuture(notAllowed());
        };
    }

    private CompletableFuture<FullHttpResponse> put(byte[] key, byte[] value) {
        if (!options.unchecked && !(GoCompatibleJsonWriter.isUtf8(key) && GoCompatibleJsonWriter.isUtf8(value))) {
            return refused("key and value must be UTF-8, which is all that a snapshot holds; see --unchecked");
        }
        return acknowledged(node.put(Bytes.of(key), Bytes.of(value)));
    }

    private CompletableFuture<FullHttpResponse> get(Bytes key) {
        return options.read == RaftexampleOptions.Read.LOCAL
                ? CompletableFuture.completedFuture(found(node.readLocal(key)))
                : node.read(key).thenApply(KeyValueApi::found);
    }

    private CompletableFuture<FullHttpResponse> add(String target, byte[] address) {
        Long member = member(target);
        if (member == null) {
            return refused("Failed on POST");
        }
        String url = new String(address, StandardCharsets.UTF_8);
        if (!options.unchecked && !isPeerUrl(url)) {
            return refused("address \"" + url + "\" must be a URL as in http://host:port; see --unchecked");
        }
        return acknowledged(node.change(ConfChangeType.ADD_NODE, member, Bytes.of(address)));
    }

    private CompletableFuture<FullHttpResponse> remove(String target) {
        Long member = member(target);
        return member == null
                ? refused("Failed on DELETE")
                : acknowledged(node.change(ConfChangeType.REMOVE_NODE, member, Bytes.EMPTY));
    }

    /** Parses the member ID in a request target. Returns null if it is not a number, or is a reserved ID. */
    private static @Nullable Long member(String target) {
        Long id = GoCompatibleNumberParser.parse(target.substring(Math.min(1, target.length())));
        return id == null || id == RawNode.NONE || id == RawNode.APPEND_THREAD || id == RawNode.APPLY_THREAD
                ? null
                : id;
    }

    /**
     * Checks whether a string is a valid peer URL. Invalid URLs must be kept out of the log, because a Go node crashes
     * when it applies one, and crashes again at every restart.
     */
    private static boolean isPeerUrl(String text) {
        try {
            URI url = new URI(text);
            return "http".equals(url.getScheme())
                    && HostPort.ofUrl(url).filter(address -> address.port() > 0).isPresent();
        } catch (URISyntaxException e) {
            return false;
        }
    }

    private static CompletableFuture<FullHttpResponse> acknowledged(CompletableFuture<Void> done) {
        return done.thenApply(result -> response(HttpResponseStatus.NO_CONTENT, Bytes.EMPTY, ""));
    }

    private static CompletableFuture<FullHttpResponse> refused(String text) {
        return CompletableFuture.completedFuture(error(HttpResponseStatus.BAD_REQUEST, text));
    }

    /**
     * Returns the HTTP error response for a failed request. Status 503 means that the request was not executed and can
     * be retried, and 504 means that its outcome is unknown. The original Go program does not report such failures.
     */
    private static FullHttpResponse failed(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof TimeoutException) {
            return error(HttpResponseStatus.GATEWAY_TIMEOUT, "it is not known whether it was, or will be, done");
        }
        if (!(cause instanceof RequestException refused)) {
            return error(HttpResponseStatus.INTERNAL_SERVER_ERROR, String.valueOf(cause));
        }
        HttpResponseStatus status = refused.kind() == Failure.Kind.TOO_LARGE
                ? HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE
                : switch (refused.kind().certainty()) {
                    case NOT_DONE -> HttpResponseStatus.CONFLICT;
                    case RETRY -> HttpResponseStatus.SERVICE_UNAVAILABLE;
                    case UNKNOWN -> HttpResponseStatus.GATEWAY_TIMEOUT;
                };
        return error(status, String.valueOf(refused.getMessage()));
    }

    private static FullHttpResponse found(@Nullable Bytes value) {
        return value == null
                ? error(HttpResponseStatus.NOT_FOUND, "Failed to GET")
                : response(HttpResponseStatus.OK, value, value.isEmpty() ? "" : isText(value) ? TEXT : BINARY);
    }

    /** Checks whether a value is text by Go's rule: its first bytes contain no binary control characters. */
    private static boolean isText(Bytes value) {
        byte[] bytes = value.array();
        for (int i = 0; i < Math.min(bytes.length, LOOKED_AT_BYTES); i++) {
            int c = bytes[i] & 0xff;
            if (c < ' ' && c != '\t' && c != '\n' && c != '\f' && c != '\r' && c != ESCAPE) {
                return false;
            }
        }
        return true;
    }

    private static FullHttpResponse notAllowed() {
        FullHttpResponse response = error(HttpResponseStatus.METHOD_NOT_ALLOWED, "Method not allowed");
        response.headers().set("Allow", List.of("PUT", "GET", "POST", "DELETE"));
        return response;
    }

    private static FullHttpResponse error(HttpResponseStatus status, String text) {
        FullHttpResponse response = response(status, Bytes.of((text + "\n").getBytes(StandardCharsets.UTF_8)), TEXT);
        response.headers().set("X-Content-Type-Options", "nosniff");
        return response;
    }

    private static FullHttpResponse response(HttpResponseStatus status, Bytes body, String type) {
        FullHttpResponse response =
                new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, Unpooled.wrappedBuffer(body.array()));
        response.headers().set("Date", DATE.format(Instant.now()));
        if (!type.isEmpty()) {
            response.headers().set("Content-Type", type);
        }
        if (!status.equals(HttpResponseStatus.NO_CONTENT)) {
            response.headers().set("Content-Length", body.length());
        }
        return response;
    }
}
