package dev.coracle.transport.grpc.internal.dial;

import dev.coracle.node.transport.AsyncDnsResolver;
import dev.coracle.node.transport.HostPort;
import dev.coracle.node.transport.TerminationWaiter;
import dev.coracle.transport.grpc.internal.frames.FrameConnection;
import dev.coracle.transport.grpc.internal.frames.FrameConnectionTls;
import dev.coracle.transport.grpc.internal.frames.FramedClientCall;
import dev.coracle.transport.grpc.internal.support.NetworkThreads;
import dev.coracle.transport.grpc.internal.tls.LenientHostNameVerifier;
import dev.coracle.transport.grpc.internal.tls.TlsConnectionMonitor;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Opens frame connections, and caches one gRPC channel per address for nodes in raftify's dialect. Thread-safe.
 *
 * <p>gRPC backs off for up to two minutes before it reconnects to a failed address. To avoid that delay, callers
 * {@linkplain #discard discard} a failed channel. The next caller then gets a new channel, which connects immediately.
 */
public final class Dialer {
    /**
     * Starts every call in gRPC's root context. A node may send messages from a thread that is serving an incoming
     * call. Without this interceptor, the outgoing call would inherit the incoming call's context and be canceled with
     * it.
     */
    private static final ClientInterceptor ROOT_CONTEXT = new ClientInterceptor() {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, CallOptions options, Channel channel) {
            Context before = Context.ROOT.attach();
            try {
                return channel.newCall(method, options);
            } finally {
                Context.ROOT.detach(before);
            }
        }
    };

    static final int CONNECT_TIMEOUT_MILLIS = 2_000;

    /**
     * The interval between keepalive pings, which is the minimum that gRPC allows. Only calls without a deadline, such
     * as snapshot transfers, rely on the pings.
     */
    public static final long KEEP_ALIVE_SECONDS = 10;

    /**
     * The keepalive timeout, which is gRPC's default. On a slow link a ping's acknowledgment queues behind other data,
     * such as a snapshot chunk, so a shorter timeout would close working connections.
     */
    public static final long KEEP_ALIVE_TIMEOUT_SECONDS = 20;

    private final NetworkThreads threads;
    private final ChannelCredentials credentials;
    private final @Nullable FrameConnectionTls tls;
    private final int maxFrameBytes;
    private final int maxConnections;
    private final Map<String, ManagedChannel> byAddress = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * The channels that are not in the cache but must be shut down on close: discarded channels that still have calls
     * in progress, and channels from {@link #openChannel}.
     */
    private final List<ManagedChannel> uncached = new ArrayList<>();

    /**
     * Overrides for DNS: maps a member's configured address to the IP address to connect to. It contains only members
     * whose host names resolve to the wrong IP address.
     */
    private final Map<String, String> redirected = new HashMap<>();

    private volatile Consumer<String> onForget = address -> {};

    private long cachedGeneration;
    private volatile boolean closed;

    public Dialer(ChannelCredentials credentials, NetworkThreads threads, int maxFrameBytes, int maxConnections) {
        this.credentials = credentials;
        tls = FrameConnectionTls.of(credentials);
        this.maxFrameBytes = maxFrameBytes;
        this.maxConnections = maxConnections;
        this.threads = threads;
    }

    /**
     * Returns a counter that increases whenever a trusted certificate authority is removed, or the issuer of this
     * node's certificate changes. Connections that were opened at a lower value must not be used for new traffic,
     * because either end may soon close them as untrusted.
     */
    public long generation() {
        return tls == null || tls.revocable == null ? 0 : tls.revocable.withdrawals() + tls.revocable.signerChanges();
    }

    /**
     * Returns the shared channel to an address.
     *
     * @throws IllegalArgumentException if the address is not {@code host:port}
     */
    public synchronized ManagedChannel channel(String address) {
        if (cachedGeneration != generation()) {
            cachedGeneration = generation();
            byAddress.values().forEach(this::retire);
            byAddress.clear();
        }
        ManagedChannel cached = byAddress.get(address);
        if (cached != null) {
            return cached;
        }
        ManagedChannel fresh = build(address);
        byAddress.put(address, fresh);
        if (byAddress.size() > maxConnections) {
            Iterator<ManagedChannel> eldest = byAddress.values().iterator();
            retire(eldest.next());
            eldest.remove();
        }
        return fresh;
    }

    /** Removes a failed channel from the cache. Calls that are already running on the channel are allowed to finish. */
    public synchronized void discard(String address, ManagedChannel channel) {
        if (byAddress.remove(address, channel)) {
            retire(channel);
        }
    }

    /**
     * Makes new connections to {@code address} use the IP address {@code actual} instead of resolving the host name.
     * Pass null to resolve the host name again.
     */
    public void redirect(String address, @Nullable InetAddress actual) {
        synchronized (this) {
            if (actual == null) {
                redirected.remove(address);
            } else {
                redirected.put(address, actual.getHostAddress());
            }
        }
        forget(address);
    }

    /**
     * Drops the cached connections to a {@code host:port} address, so that the next request resolves the host name
     * again and reconnects. Calls that are already running are allowed to finish.
     */
    public void forget(String address) {
        synchronized (this) {
            ManagedChannel stale = byAddress.remove(address);
            if (stale != null) {
                retire(stale);
            }
        }
        onForget.accept(address);
    }

    /**
     * Sets the listener that {@link #forget} calls with the address. This class caches only gRPC channels, so the
     * listener must close any non-gRPC connections to that address.
     */
    public void onForget(Consumer<String> listener) {
        onForget = listener;
    }

    /** Returns the IP addresses that a new connection to the given {@code host:port} address would try. */
    synchronized CompletableFuture<List<InetAddress>> resolve(String address) {
        String host = redirected.getOrDefault(
                address, HostPort.parse(address, "address").host());
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
        return literal == null
                ? AsyncDnsResolver.SYSTEM.find(host)
                : CompletableFuture.completedFuture(List.of(literal));
    }

    /** Opens a dedicated channel, which the caller must shut down. */
    public synchronized ManagedChannel openChannel(String address) {
        ManagedChannel channel = build(address);
        uncached.removeIf(ManagedChannel::isTerminated);
        uncached.add(channel);
        return channel;
    }

    /**
     * Creates a call on a new frame connection. It connects when it is started.
     *
     * @param target the configured {@code host:port}, which the peer's certificate must match
     * @param ip the IP address to connect to, or null to resolve the target's host name
     * @param executor runs the listener's callbacks in order; a direct executor runs them on an event loop, where they
     *     must not block
     * @throws IllegalArgumentException if the target is not {@code host:port}
     */
    public FramedClientCall newFramedCall(
            String target, @Nullable InetAddress ip, byte[] preface, int frameLimit, Executor executor) {
        HostPort.parse(target, "address");
        return new FramedClientCall(connection -> connect(target, ip, connection), preface, frameLimit, executor);
    }

    /** Starts to open the socket of a frame connection, and returns the name lookup. */
    public Future<?> connect(String target, @Nullable InetAddress ip, FrameConnection connection) {
        HostPort named = HostPort.parse(target, "address");
        var lookup = ip == null ? resolve(target) : CompletableFuture.completedFuture(List.of(ip));
        new FrameConnector(threads.eventLoops.next(), named.port(), pipeline -> secure(pipeline, named), connection)
                .connectAfter(lookup);
        return lookup;
    }

    private void secure(ChannelPipeline pipeline, HostPort named) {
        if (tls != null) {
            SslHandler handler = tls.newClientHandler(named);
            LenientHostNameVerifier.maybeInstall(pipeline, credentials, named);
            pipeline.addLast(handler, new TlsConnectionMonitor(handler, tls.revocable, null));
        }
    }

    /** Reports incompatible libraries if they are the reason why a frame connection has closed. */
    public void checkLinkage(Status closed) {
        threads.checkLinkage(closed.getCause());
    }

    private void retire(ManagedChannel channel) {
        uncached.removeIf(ManagedChannel::isTerminated);
        uncached.add(channel);
        channel.shutdown();
    }

    private ManagedChannel build(String address) {
        try {
            return newChannel(address);
        } catch (LinkageError e) {
            threads.checkLinkage(e);
            throw e;
        }
    }

    private ManagedChannel newChannel(String address) {
        HostPort named = HostPort.parse(address, "address");
        ManagedChannel channel = HostResolver.channelTo(
                        named, redirected.getOrDefault(address, named.host()), credentials)
                .channelFactory(() -> newGrpcSocket(named))
                .eventLoopGroup(threads.eventLoops)
                .intercept(ROOT_CONTEXT, new LinkageErrorInterceptor(threads))
                .executor(threads.control)
                .offloadExecutor(threads.control)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .maxInboundMessageSize(maxFrameBytes)
                // Peers are dialled directly; the machine's proxy settings are meant for external traffic.
                .proxyDetector(target -> null)
                .disableServiceConfigLookUp()
                .disableRetry()
                .build();
        if (closed) {
            // This dialer is closed, so shut the new channel down to make its calls fail immediately.
            channel.shutdownNow();
        }
        return channel;
    }

    private NioSocketChannel newGrpcSocket(HostPort named) {
        if (closed) {
            // A slow name lookup can finish after the event loops have stopped, and Netty would log a stack trace.
            throw new IllegalStateException("the connection was closed");
        }
        NioSocketChannel socket = new NioSocketChannel();
        LenientHostNameVerifier.maybeInstall(socket.pipeline(), credentials, named);
        if (tls != null) {
            socket.pipeline().addLast(TlsConnectionMonitor.installer(tls.revocable, null));
        }
        return socket;
    }

    /** Cancels all gRPC calls and waits for the channels to terminate. Later calls fail. */
    public void close(long timeoutMillis) {
        List<ManagedChannel> all;
        synchronized (this) {
            closed = true;
            all = new ArrayList<>(uncached);
            all.addAll(byAddress.values());
        }
        all.forEach(ManagedChannel::shutdownNow);
        TerminationWaiter.upTo(timeoutMillis, (time, unit) -> {
            for (ManagedChannel channel : all) {
                channel.awaitTermination(time, unit);
            }
        });
    }
}
