package dev.coracle.etcd.internal.port;

import dev.coracle.etcd.internal.call.GrpcMethodRegistry;
import dev.coracle.etcd.internal.call.ServerResourceLimits;
import dev.coracle.etcd.internal.http.JsonApiGateway;
import dev.coracle.node.transport.HostPort;
import dev.coracle.node.transport.TerminationWaiter;
import dev.coracle.transport.grpc.internal.libraries.LibraryCompatibilityCheck;
import dev.coracle.transport.tcp.internal.port.WarningDeduplicator;
import dev.coracle.transport.tcp.internal.support.EventLoops;
import dev.coracle.transport.tcp.internal.tls.RevocableTrust;
import dev.coracle.transport.tcp.internal.tls.TlsConnectionMonitor;
import dev.coracle.transport.tcp.internal.tls.TlsFailureMessages;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.ChannelGroupFuture;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The client ports of one server. They share the server's limits and the event loops on which all calls run. */
public final class ClientPorts {
    private static final Logger LOG = LoggerFactory.getLogger(ClientPorts.class);

    private static final int MAX_EVENT_LOOPS = 8;
    private static final int WINDOW_BYTES = 1 << 20;
    private static final long CLOSE_MILLIS = 1_000;

    /**
     * The maximum number of bytes that are read from one connection before other connections are served. The limit is
     * small so that a busy client cannot delay another client's lease renewal for long. Even 8 KiB can start 200 calls
     * or cancel 600, and a renewal may have to wait for two or three such reads.
     */
    private static final int MAX_READ_BYTES = 8 << 10;

    /**
     * The interval after which an idle connection is pinged, so that the calls of dead clients end and stop counting
     * toward the server's limits.
     */
    private static final long PING_SECONDS = 60;

    /**
     * The shortest ping interval allowed. etcd's clients may ping every 5 s; half of that allows for the inaccuracy of
     * their timers.
     */
    private static final long PERMITTED_PING_MILLIS = 2_500;

    private final ServerResourceLimits limits;
    private final EventLoopGroup loops;
    private final Semaphore connections;
    private final ChannelGroup http1;
    private final WarningDeduplicator loggedHosts = new WarningDeduplicator();
    private final List<Server> servers = new ArrayList<>();

    public ClientPorts(ServerResourceLimits limits) {
        LibraryCompatibilityCheck.prepare(true);
        this.limits = limits;
        connections = new Semaphore(limits.connections());
        int threads = Math.min(MAX_EVENT_LOOPS, Runtime.getRuntime().availableProcessors() / 2);
        loops = EventLoops.start("coracle-etcd", Math.max(1, threads));
        http1 = new DefaultChannelGroup(loops.next());
    }

    /** Runs a short task immediately and then periodically until the ports close, even if the task throws. */
    public void repeat(Runnable task, Duration period) {
        var unused = loops.scheduleWithFixedDelay(() -> runLogging(task), 0, period.toNanos(), TimeUnit.NANOSECONDS);
    }

    private static void runLogging(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            try {
                LOG.error("a periodic task of etcd's API failed, and will run again", e);
            } catch (Error ignored) {
                // Logging ran out of memory too. Swallow the error, because Netty never reruns a periodic task that has
                // thrown.
            }
        }
    }

    /** Listens at a URL, and returns the bound address. */
    public InetSocketAddress listen(
            URI url, ServerCredentials credentials, GrpcMethodRegistry methods, JsonApiGateway gateway)
            throws IOException {
        HostPort named = ClientUrls.address(url);
        InetSocketAddress address = new InetSocketAddress(named.host(), named.port());
        if (address.isUnresolved()) {
            throw new IOException(url + ": unknown host");
        }
        Server server = NettyServerBuilder.forAddress(address, credentials)
                .channelFactory(() -> new Acceptor(credentials, new HttpVersionDetector(gateway, http1)))
                .bossEventLoopGroup(loops)
                .workerEventLoopGroup(loops)
                .directExecutor()
                .fallbackHandlerRegistry(methods)
                .maxInboundMessageSize(ServerResourceLimits.MAX_MESSAGE_BYTES)
                // gRPC clients silently queue calls that exceed the HTTP/2 limit on concurrent streams. Set that limit
                // to twice the server's own limits, so that a client with too many calls hits the server's limits first
                // and gets an error.
                .maxConcurrentCallsPerConnection(2 * (limits.calls() + limits.streams()))
                .flowControlWindow(WINDOW_BYTES)
                .handshakeTimeout(HttpVersionDetector.HANDSHAKE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
                .permitKeepAliveTime(PERMITTED_PING_MILLIS, TimeUnit.MILLISECONDS)
                .permitKeepAliveWithoutCalls(true)
                .build();
        servers.add(server);
        try {
            return new InetSocketAddress(address.getAddress(), server.start().getPort());
        } catch (IOException e) {
            throw new IOException(
                    url + ": " + Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
        }
    }

    /**
     * Closes the ports, runs {@code endCalls} to end the open calls, and waits briefly so that clients are notified.
     */
    public void close(Runnable endCalls) {
        servers.forEach(Server::shutdown);
        // Skip closing the HTTP/1 connections if an earlier call to close() has already shut down the event loops.
        ChannelGroupFuture answered = loops.isShuttingDown() ? null : http1.close();
        endCalls.run();
        if (answered != null) {
            TerminationWaiter.upTo(CLOSE_MILLIS, answered::await);
        }
        servers.forEach(server -> TerminationWaiter.upTo(CLOSE_MILLIS, server::awaitTermination));
        servers.forEach(Server::shutdownNow);
        TerminationWaiter.upTo(CLOSE_MILLIS, EventLoops.shutDown(loops, CLOSE_MILLIS)::await);
    }

    private void logClosing(Channel channel, String reason) {
        SocketAddress remote = channel.remoteAddress();
        if (remote != null && loggedHosts.add(remote, reason)) {
            LOG.warn("closing a client's connection from {}: {}; further occurrences are not logged", remote, reason);
        }
    }

    /**
     * A listening socket that enforces the limit on connections. On a TLS port, it also adds a {@code TlsConnectionMonitor} handler
     * to each connection, which reports TLS failures and closes connections that are no longer trusted.
     */
    private final class Acceptor extends NioServerSocketChannel {
        private final HttpVersionDetector protocols;
        private final boolean encrypted;
        private final @Nullable RevocableTrust trust;

        Acceptor(ServerCredentials credentials, HttpVersionDetector protocols) {
            this.protocols = protocols;
            encrypted = !(credentials instanceof InsecureServerCredentials);
            trust = credentials instanceof TlsServerCredentials tls
                            && tls.getTrustManagers() != null
                            && tls.getTrustManagers().get(0) instanceof RevocableTrust revocable
                    ? revocable
                    : null;
        }

        @Override
        protected int doReadMessages(List<Object> accepted) throws Exception {
            if (super.doReadMessages(accepted) == 0) {
                return 0;
            }
            Channel channel = (Channel) accepted.get(accepted.size() - 1);
            if (!connections.tryAcquire()) {
                accepted.remove(channel);
                logClosing(channel, limits.connections() + " are open, which is the limit");
                channel.unsafe().closeForcibly();
                return 0;
            }
            channel.closeFuture().addListener(closed -> connections.release());
            channel.config()
                    .setRecvByteBufAllocator(
                            new AdaptiveRecvByteBufAllocator(64, 2 << 10, MAX_READ_BYTES).maxMessagesPerRead(1));
            channel.pipeline().addLast(protocols.detector(encrypted));
            if (encrypted) {
                channel.pipeline().addLast(TlsConnectionMonitor.installer(trust, failure -> {
                    if (!TlsFailureMessages.isAbandoned(failure)) {
                        logClosing(channel, String.valueOf(TlsFailureMessages.describe(failure)));
                    }
                }));
            }
            return 1;
        }
    }
}
