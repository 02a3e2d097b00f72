package dev.coracle.transport.http;

import static dev.coracle.transport.http.NettyFutureUtils.ignore;

import dev.coracle.node.transport.ConnectionLimit;
import dev.coracle.node.transport.HostPort;
import dev.coracle.transport.http.HttpResponseFactory.Signature;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.flow.FlowControlHandler;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP server that validates and routes peers' requests. Its status codes, messages and order of checks match
 * etcd's.
 */
final class HttpServer {
    private static final Logger LOG = LoggerFactory.getLogger(HttpTransport.class);
    private static final int MAX_TLS_WARNINGS = 100;

    private final TransportContext context;
    private final Set<String> tlsFailures = ConcurrentHashMap.newKeySet();
    private final PeerRegistry peers;
    private final Channel listening;

    /**
     * Starts listening on the configured address.
     *
     * @throws IOException if the address cannot be bound
     */
    HttpServer(TransportContext context, PeerRegistry peers) throws IOException {
        this.context = context;
        this.peers = peers;
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(context.loop)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, ClientConnection.WATER_MARK)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel accepted) {
                        initialize(accepted);
                    }
                });
        ChannelFuture bound = bootstrap.bind(address()).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException(ClientConnection.reason(bound.cause()), bound.cause());
        }
        listening = bound.channel();
    }

    private InetSocketAddress address() throws UnknownHostException {
        HostPort address = context.config.listenAddress;
        return new InetSocketAddress(InetAddress.getByName(address.host()), address.port());
    }

    int port() {
        return ((InetSocketAddress) listening.localAddress()).getPort();
    }

    /** Stops accepting connections. */
    void close() {
        ignore(listening.close());
    }

    private void initialize(Channel accepted) {
        // Evict by closing the socket directly, because a graceful TLS shutdown would wait for the peer.
        ConnectionLimit.Place place =
                context.connections.accept(() -> accepted.unsafe().close(accepted.newPromise()));
        if (place == null) {
            LOG.warn(
                    "closing a connection from {}: there are {} already",
                    accepted.remoteAddress(),
                    context.config.maxConnections);
            ignore(accepted.close());
            return;
        }
        ignore(accepted.closeFuture().addListener(closed -> place.release()));
        SslContext tls = context.config.serverTls;
        if (tls != null) {
            SslHandler handler = tls.newHandler(accepted.alloc());
            handler.setHandshakeTimeout(context.config.handshakeTimeout.toNanos(), TimeUnit.NANOSECONDS);
            accepted.pipeline().addLast(handler);
        }
        accepted.pipeline()
                .addLast(
                        new HttpServerCodec(ClientConnection.decoderConfig()),
                        new FlowControlHandler(),
                        new ServerConnection(context, this, accepted, place));
        CloseOnFailedWrite.guard(accepted);
    }

    /**
     * Logs a warning about a failed TLS handshake. Each distinct reason is logged only once, because peers retry
     * constantly.
     */
    void logTlsFailure(Channel caller, SSLException failure) {
        String reason = failure instanceof NotSslRecordException
                ? "it does not use TLS"
                : String.valueOf(failure.getMessage()).replaceAll("\\p{Cc}", "?");
        if (tlsFailures.size() < MAX_TLS_WARNINGS && tlsFailures.add(reason)) {
            LOG.warn(
                    "TLS failed for a connection from {}: {}; further occurrences are not logged",
                    caller.remoteAddress(),
                    reason);
        }
    }

    /**
     * Starts handling a request, and returns the handler for its body, or {@code null} if a response has already been
     * sent.
     */
    @Nullable
    RequestBodyHandler open(HttpRequest request, ServerConnection connection) {
        String uri = request.uri();
        int query = uri.indexOf('?');
        String path = query < 0 ? uri : uri.substring(0, query);
        if (path.startsWith(RaftHttpProtocol.STREAM_PREFIX)) {
            return openStream(request, path, connection);
        }
        return switch (path) {
            case RaftHttpProtocol.PROBING_PATH -> probe(connection);
            case RaftHttpProtocol.POST_PATH, RaftHttpProtocol.SNAPSHOT_PATH ->
                openPost(request, path.equals(RaftHttpProtocol.SNAPSHOT_PATH), connection);
            default -> {
                connection.answer(
                        context.replies.error(HttpResponseStatus.NOT_FOUND, "404 page not found", Signature.NONE));
                yield null;
            }
        };
    }

    private RequestBodyHandler probe(ServerConnection connection) {
        return new RequestBodyHandler() {
            @Override
            public void onBody(ByteBuf bytes, boolean last) {
                if (last) {
                    connection.answer(context.replies.probed());
                } else {
                    connection.more();
                }
            }
        };
    }

    private @Nullable RequestBodyHandler openStream(HttpRequest request, String path, ServerConnection connection) {
        if (!request.method().equals(HttpMethod.GET)) {
            connection.answer(context.replies.wrongMethod("GET"));
            return null;
        }
        HttpHeaders headers = request.headers();
        String incompatible = incompatible(headers);
        if (incompatible != null) {
            return refuse(connection, HttpResponseStatus.PRECONDITION_FAILED, incompatible);
        }
        StreamType type = null;
        for (StreamType each : StreamType.values()) {
            if (path.startsWith(RaftHttpProtocol.STREAM_PREFIX + each.path + "/")) {
                type = each;
            }
        }
        String from = path.substring(path.lastIndexOf('/') + 1);
        if (type == null
                || path.length() != RaftHttpProtocol.STREAM_PREFIX.length() + type.path.length() + 1 + from.length()) {
            return refuse(connection, HttpResponseStatus.NOT_FOUND, "invalid path");
        }
        Long peer = RaftHttpProtocol.parseHex(from);
        if (peer == null) {
            return refuse(connection, HttpResponseStatus.NOT_FOUND, "invalid from");
        }
        if (context.config.tellRemoved && peers.isRemoved(peer)) {
            return refuse(connection, HttpResponseStatus.GONE, RaftHttpProtocol.REMOVED_MEMBER);
        }
        if (!peers.isMember(peer)) {
            peers.addStranger(peer, headers.get(RaftHttpProtocol.PEER_URLS));
            return refuse(connection, HttpResponseStatus.NOT_FOUND, RaftHttpProtocol.UNKNOWN_SENDER);
        }
        if (!RaftHttpProtocol.hex(context.config.id).equals(headers.get(RaftHttpProtocol.RAFT_TO))) {
            return refuse(connection, HttpResponseStatus.PRECONDITION_FAILED, RaftHttpProtocol.RECEIVER_MISMATCH);
        }
        String refusal = context.config.admission.refusal(peer, connection.connection());
        if (refusal != null) {
            return refuse(connection, HttpResponseStatus.PRECONDITION_FAILED, refusal);
        }
        connection.place.admitMember();
        return streamRequest(peer, type, connection);
    }

    private RequestBodyHandler streamRequest(long peer, StreamType type, ServerConnection connection) {
        return new RequestBodyHandler() {
            @Override
            public void onBody(ByteBuf bytes, boolean last) {
                PeerConnections link = peers.link(peer);
                if (!last) {
                    connection.more();
                } else if (link == null || !link.isMember()) {
                    refuse(connection, HttpResponseStatus.NOT_FOUND, RaftHttpProtocol.UNKNOWN_SENDER);
                } else {
                    connection.stream(link.writer(type));
                }
            }
        };
    }

    private @Nullable RequestBodyHandler refuse(ServerConnection connection, HttpResponseStatus status, String text) {
        connection.answer(context.replies.error(status, text, Signature.CLUSTER_AND_VERSION));
        return null;
    }

    private @Nullable RequestBodyHandler openPost(HttpRequest request, boolean snapshot, ServerConnection connection) {
        if (!request.method().equals(HttpMethod.POST)) {
            connection.answer(context.replies.wrongMethod("POST"));
            return null;
        }
        HttpHeaders headers = request.headers();
        String incompatible = incompatible(headers);
        if (incompatible != null) {
            connection.refuse(HttpResponseStatus.PRECONDITION_FAILED, incompatible);
            return null;
        }
        if (!context.isStarted()) {
            connection.refuse(HttpResponseStatus.SERVICE_UNAVAILABLE, "the node is starting");
            return null;
        }
        // Protect the connection from eviction now, without waiting for the request body. Otherwise a server that is at
        // its connection limit could close it during a long POST.
        connection.place.admitClient(true);
        PostedMessageReceiver sender = new PostedMessageReceiver(context, peers, headers, connection);
        return snapshot
                ? new SnapshotPostHandler(context, sender, connection)
                : new MessagePostHandler(context, sender, connection, request);
    }

    private @Nullable String incompatible(HttpHeaders headers) {
        if (!RaftHttpProtocol.fitsCaller(headers)) {
            return RaftHttpProtocol.INCOMPATIBLE_VERSION;
        }
        return RaftHttpProtocol.hex(context.config.clusterId).equals(headers.get(RaftHttpProtocol.CLUSTER_ID))
                ? null
                : RaftHttpProtocol.CLUSTER_MISMATCH;
    }
}
