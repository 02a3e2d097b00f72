package dev.coracle.transport.grpc.internal.unary;

import dev.coracle.node.transport.HostPort;
import dev.coracle.node.transport.TerminationWaiter;
import dev.coracle.transport.tcp.internal.calls.RpcClient;
import dev.coracle.transport.tcp.internal.dial.Dialer;
import dev.coracle.transport.tcp.internal.support.NetworkThreads;
import dev.coracle.transport.tcp.internal.tls.LenientHostNameVerifier;
import dev.coracle.transport.tcp.internal.tls.RevocableTrust;
import dev.coracle.transport.tcp.internal.tls.TlsConnectionMonitor;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.TlsChannelCredentials;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Caches one gRPC channel per address. Thread-safe.
 *
 * <p>gRPC backs off for up to two minutes before it reconnects to a failed address. To avoid that delay, callers
 * {@linkplain #discard discard} a failed channel. The next caller then gets a new channel, which connects immediately.
 */
public final class GrpcChannels {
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

    /**
     * The interval between keepalive pings, which is the minimum that gRPC allows. Only calls without a deadline, such
     * as snapshot transfers, rely on the pings.
     */
    static final long KEEP_ALIVE_SECONDS = 10;

    /**
     * The keepalive timeout, which is gRPC's default. On a slow link a ping's acknowledgment queues behind other data,
     * such as a snapshot chunk, so a shorter timeout would close working connections.
     */
    static final long KEEP_ALIVE_TIMEOUT_SECONDS = 20;

    private final NetworkThreads threads;
    private final Dialer dialer;
    private final ChannelCredentials credentials;
    private final @Nullable TrustManager trust;
    private final int maxFrameBytes;

    private final Map<String, ManagedChannel> byAddress = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * The channels that are not in the cache but must be shut down on close: discarded channels that still have calls
     * in progress, and channels from {@link #openChannel}.
     */
    private final List<ManagedChannel> uncached = new ArrayList<>();

    private long cachedGeneration;

    private volatile boolean closed;

    /** Creates a cache that follows the dialer's redirections, and drops the addresses that the dialer forgets. */
    public GrpcChannels(ChannelCredentials credentials, NetworkThreads threads, Dialer dialer, int maxFrameBytes) {
        this.credentials = credentials;
        this.threads = threads;
        this.dialer = dialer;
        this.maxFrameBytes = maxFrameBytes;
        trust = credentials instanceof TlsChannelCredentials tls && tls.getTrustManagers() != null
                ? tls.getTrustManagers().get(0)
                : null;
        dialer.onForget(this::forget);
    }

    private synchronized void forget(String address) {
        ManagedChannel stale = byAddress.remove(address);
        if (stale != null) {
            retire(stale);
        }
    }

    /**
     * Returns the shared channel to an address.
     *
     * @throws IllegalArgumentException if the address is not {@code host:port}
     */
    public synchronized ManagedChannel channel(String address) {
        long generation = RevocableTrust.generationOf(RevocableTrust.of(trust));
        if (cachedGeneration != generation) {
            cachedGeneration = generation;
            byAddress.values().forEach(this::retire);
            byAddress.clear();
        }
        ManagedChannel cached = byAddress.get(address);
        if (cached != null) {
            return cached;
        }
        ManagedChannel fresh = build(address);
        byAddress.put(address, fresh);
        if (byAddress.size() > RpcClient.MAX_CONNECTIONS) {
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

    /** Opens a dedicated channel, which the caller must shut down. */
    public synchronized ManagedChannel openChannel(String address) {
        ManagedChannel channel = build(address);
        uncached.removeIf(ManagedChannel::isTerminated);
        uncached.add(channel);
        return channel;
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
        ManagedChannel channel = HostResolver.channelTo(named, dialer.hostOf(address), credentials)
                .channelFactory(() -> newGrpcSocket(named))
                .eventLoopGroup(threads.eventLoops)
                .intercept(ROOT_CONTEXT, new LinkageErrorInterceptor(threads))
                .executor(threads.control)
                .offloadExecutor(threads.control)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, Dialer.CONNECT_TIMEOUT_MILLIS)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .maxInboundMessageSize(maxFrameBytes)
                // Peers are dialled directly; the machine's proxy settings are meant for external traffic.
                .proxyDetector(target -> null)
                .disableServiceConfigLookUp()
                .disableRetry()
                .build();
        if (closed) {
            // This cache is closed, so shut the new channel down to make its calls fail immediately.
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
        if (credentials instanceof TlsChannelCredentials) {
            LenientHostNameVerifier.maybeInstall(socket.pipeline(), trust, named);
            socket.pipeline().addLast(TlsConnectionMonitor.installer(RevocableTrust.of(trust), null));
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
